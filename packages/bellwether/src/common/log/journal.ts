import { fstatSync } from 'node:fs';
import { formatJson, formatMessage, type LogLine } from './line-format.ts';

/** As sd-daemon(3) has them. The journal takes them off, and keeps them as the priority of the line. */
const PREFIXES: Readonly<Record<string, string>> = {
  error: '<3>',
  warn: '<4>',
  info: '<6>',
  debug: '<7>',
};

/**
 * Whether what is written to `descriptor` goes to systemd's journal.
 *
 * @param stream JOURNAL_STREAM, `device:inode`: a process inherits it also when its output is redirected
 */
export function isJournal(stream: string | undefined, descriptor: number): boolean {
  if (stream === undefined) return false;
  const { dev, ino } = fstatSync(descriptor, { bigint: true });
  return stream === `${dev}:${ino}`;
}

/** Lines with their priority. Text goes without time and level, which the journal has itself. */
export function forJournal(format: 'text' | 'json'): (line: LogLine) => string {
  const rest = format === 'json' ? formatJson : formatMessage;
  return (line) => `${PREFIXES[line.level] ?? ''}${rest(line)}`;
}
