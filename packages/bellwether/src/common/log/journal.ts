import { fstatSync } from 'node:fs';
import { formatJson, formatMessage, type LogLine } from './line-format.ts';

/** The priority prefixes of sd-daemon(3), which the journal strips and records. */
const PREFIXES: Readonly<Record<string, string>> = {
  error: '<3>',
  warn: '<4>',
  info: '<6>',
  debug: '<7>',
};

/**
 * Checks whether `descriptor` is connected to systemd's journal.
 *
 * @param stream JOURNAL_STREAM (`device:inode`), which is inherited even if output is redirected
 */
export function isJournal(stream: string | undefined, descriptor: number): boolean {
  if (stream === undefined) return false;
  const { dev, ino } = fstatSync(descriptor, { bigint: true });
  return stream === `${dev}:${ino}`;
}

/** Formats lines with a priority prefix. Text omits time and level, which the journal records. */
export function forJournal(format: 'text' | 'json'): (line: LogLine) => string {
  const rest = format === 'json' ? formatJson : formatMessage;
  return (line) => `${PREFIXES[line.level] ?? ''}${rest(line)}`;
}
