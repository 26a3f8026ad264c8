import { completeCommands } from '../printed-commands.ts';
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
  /** One line of text or one JSON object per message. */
  readonly format: LogFormat;
}

export type LogFields = Readonly<Record<string, unknown>>;

/**
 * Writes one line per message, and summarizes repeats with a count. Not for the hot path:
 * per-operation events are counted in metrics instead.
 */
export interface Logger {
  /** Logs an event with the level and advice from LOG_EVENTS. */
  event(event: LogEvent, message: string, fields?: LogFields): void;
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  /** Returns a logger for another component, with the same settings and sink. */
  area(name: string): Logger;
}

/** The destination and clock of a logger; replaced in tests. */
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

/** A message and its rule, before it gets a timestamp. */
type Entry = Pick<LogLine, 'message' | 'fields'> & LogRule;

function loggerOf(
  settings: LogSettings,
  area: string,
  sink: LogSink,
  repeated: RepeatedLines,
): Logger {
  const levelMin = LOG_LEVELS.indexOf(settings.level);
  const usual = settings.format === 'json' ? formatJson : formatText;
  const format = sink.isJournal ? forJournal(settings.format) : usual;
  const [, group] = /^group:(.+)/.exec(area) ?? [];
  const complete = (text: string): string =>
    completeCommands(text, group === undefined ? {} : { '--group': group });
  const emit = (entry: Entry, event?: LogEvent): void => {
    const { level, message, advice, ends } = entry;
    if (entry.mayBeLast) repeated.flush();
    if (ends !== undefined) repeated.end(`${area} ${ends}`, peerKey(entry.fields));
    if (LOG_LEVELS.indexOf(level) < levelMin) return;
    const write: WriteLine = (counted) => {
      const time = new Date(sink.nowMs()).toISOString();
      const { advice: ownAdvice = advice, ...others } = entry.fields;
      const fields = {
        ...others,
        ...counted,
        event,
        advice: typeof ownAdvice === 'string' ? complete(ownAdvice) : ownAdvice,
      };
      sink.write(`${format({ time, level, area, message: complete(message), fields })}\n`);
    };
    repeated.take(`${area} ${event ?? message}`, repeatKeyOf(entry), write);
  };
  return {
    event: (event, message, fields = {}) => emit({ ...LOG_EVENTS[event], message, fields }, event),
    debug: (message, fields = {}) => emit({ level: 'debug', message, fields }),
    info: (message, fields = {}) => emit({ level: 'info', message, fields }),
    warn: (message, fields = {}) => emit({ level: 'warn', message, fields }),
    error: (message, fields = {}) => emit({ level: 'error', message, fields }),
    area: (name) => loggerOf(settings, name, sink, repeated),
  };
}

/** Lines with the same key count as repeats; undefined for a line that is never suppressed. */
function repeatKeyOf({ message, fields, repeats = 'same' }: Entry): string | undefined {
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
