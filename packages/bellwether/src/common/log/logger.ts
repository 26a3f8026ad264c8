import { forJournal, isJournal } from './journal.ts';
import { formatJson, formatText, keyOf, type LogLine } from './line-format.ts';
import { LOG_EVENTS, type LogEvent, type LogRule } from './log-events.ts';
import { RepeatedLines, type WriteLine } from './repeated-lines.ts';

export const LOG_LEVELS = ['debug', 'info', 'warn', 'error'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

export const LOG_FORMATS = ['text', 'json'] as const;
export type LogFormat = (typeof LOG_FORMATS)[number];

export interface LogSettings {
  /** Messages below it are dropped. */
  readonly level: LogLevel;
  /** One line of text, or one JSON object a line. */
  readonly format: LogFormat;
}

export type LogFields = Readonly<Record<string, unknown>>;

/**
 * One line per message, and one with a count for those that repeat. Not for the hot path: what happens for every
 * operation is counted, not logged.
 */
export interface Logger {
  /** With the name, the level and the advice that the catalogue of events has. */
  event(event: LogEvent, message: string, fields?: LogFields): void;
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  /** The same log under the name of another part of the program. */
  area(name: string): Logger;
}

/** Where lines go, and what time it is; replaced in tests. */
export interface LogSink {
  write(line: string): void;
  nowMs(): number;
  /** The lines go to systemd's journal. */
  readonly isJournal?: boolean;
}

const standardError: LogSink = {
  write: (line) => process.stderr.write(line),
  nowMs: () => Date.now(),
  isJournal: isJournal(process.env['JOURNAL_STREAM'], 2),
};

/** Counts repeats for all loggers of this process that write to standard error. */
const repeatsOfProcess = new RepeatedLines();

/** A logger for `area` that writes to standard error unless another `sink` is given. */
export function createLogger(settings: LogSettings, area: string, sink?: LogSink): Logger {
  if (sink !== undefined) return loggerOf(settings, area, sink, new RepeatedLines());
  return loggerOf(settings, area, standardError, repeatsOfProcess);
}

/** A line before it has a time. */
type Said = Pick<LogLine, 'message' | 'fields'> & LogRule;

function loggerOf(
  settings: LogSettings,
  area: string,
  sink: LogSink,
  repeated: RepeatedLines,
): Logger {
  const levelMin = LOG_LEVELS.indexOf(settings.level);
  const usual = settings.format === 'json' ? formatJson : formatText;
  const format = sink.isJournal ? forJournal(settings.format) : usual;
  const say = (said: Said, event?: LogEvent): void => {
    const { level, message, advice, ends } = said;
    if (said.isFarewell) repeated.flush();
    if (ends !== undefined) repeated.end(`${area} ${ends}`, peerKey(said.fields));
    if (LOG_LEVELS.indexOf(level) < levelMin) return;
    const write: WriteLine = (counted) => {
      const time = new Date(sink.nowMs()).toISOString();
      const { advice: ownAdvice = advice, ...others } = said.fields;
      const fields = { ...others, ...counted, event, advice: ownAdvice };
      sink.write(`${format({ time, level, area, message, fields })}\n`);
    };
    repeated.take(`${area} ${event ?? message}`, repeatKeyOf(said), write);
  };
  return {
    event: (event, message, fields = {}) => say({ ...LOG_EVENTS[event], message, fields }, event),
    debug: (message, fields = {}) => say({ level: 'debug', message, fields }),
    info: (message, fields = {}) => say({ level: 'info', message, fields }),
    warn: (message, fields = {}) => say({ level: 'warn', message, fields }),
    error: (message, fields = {}) => say({ level: 'error', message, fields }),
    area: (name) => loggerOf(settings, name, sink, repeated),
  };
}

/** The same for lines that count as one; undefined for one that never repeats. */
function repeatKeyOf({ message, fields, repeats = 'same' }: Said): string | undefined {
  if (repeats === 'none') return undefined;
  if (repeats === 'peer') return peerKey(fields);
  return repeats === 'any' ? '' : keyOf(message, fields);
}

const peerKey = ({ peer }: LogFields): string => `peer ${String(peer)}`;

/**
 * Logs that a report could not be built, and returns the reply for its caller. A report leaves the
 * replicated state unchanged, so its failure must not stop the node.
 */
export function onReportFailed(log: Logger, error: unknown): string {
  log.event('reportFailed', 'a report failed', { error });
  return "the report failed: see the node's log\n";
}
