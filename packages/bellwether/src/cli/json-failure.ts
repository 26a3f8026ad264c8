/* What `--json` prints for a command that ends with an error instead of its report. */
import { isStandardOutput } from '@bellwether/storage';
import { jsonForTerminal } from './keys/text.ts';

/** Their output is a list. A reader would take an object's fields, or `[]`, for a result. */
const LISTS = ['ls', 'status', 'failovers'];
/** They print one line for each result, so their output is valid without a further one. */
const STREAMS = ['watch', 'sql'];
/** The options whose file may be standard output. */
const FILE_OPTIONS = ['--html', '--save'];

/**
 * @param args the command line, which may be too faulty to parse
 * @returns empty if standard output carries something else than one value
 */
export function jsonFailure(args: readonly string[], failure: object): string {
  const name = args.find((arg) => !arg.startsWith('-')) ?? '';
  if (STREAMS.includes(name) || filesIn(name, args).some(isStandardOutput)) return '';
  return `${jsonForTerminal(LISTS.includes(name) ? null : failure, 2)}\n`;
}

function filesIn(name: string, args: readonly string[]): readonly string[] {
  if (name === 'backup') return args;
  const words = args.flatMap((arg) => (arg.startsWith('--') ? arg.split('=', 2) : arg));
  return words.filter((_, at) => FILE_OPTIONS.includes(words[at - 1] ?? ''));
}
