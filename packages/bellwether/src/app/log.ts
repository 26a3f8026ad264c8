import { realTime } from '@bellwether/basics';
import { createLogger, LOG_LEVELS, type Logger, type LogLevel } from '../common/log/logger.ts';

/** The part of a logger that `joinCluster` uses. `console`, pino and winston have it. */
export interface AppLogger {
  info(message: string): void;
  warn(message: string): void;
  error(message: string): void;
}

/** A level logs to standard error. A logger receives everything from 'info' on. */
export type LogOption = LogLevel | false | AppLogger;

const AREA = 'bellwether';
const METHODS = ['info', 'warn', 'error'] as const;

export function problemInLog(log: unknown): string | undefined {
  if (log === undefined || log === false || LOG_LEVELS.includes(log as LogLevel)) return undefined;
  const hasMethod = (name: string): boolean => typeof Reflect.get(Object(log), name) === 'function';
  if (METHODS.every(hasMethod)) return undefined;
  return `log: must be ${LOG_LEVELS.join(', ')}, false, or a logger with info, warn and error`;
}

export function loggerFor(option: LogOption = 'warn'): Logger {
  if (typeof option === 'string') return createLogger({ level: option, format: 'text' }, AREA);
  const write = (line: string): void => {
    if (option === false) return;
    const { level, message, time: _time, area: _area, ...fields } = JSON.parse(line) as Line;
    const details = Object.keys(fields).length === 0 ? '' : ` ${JSON.stringify(fields)}`;
    option[level](`${AREA}: ${message}${details}`);
  };
  const level = option === false ? 'error' : 'info';
  return createLogger({ level, format: 'json' }, AREA, { write, nowMs: realTime.wallMs });
}

interface Line extends Record<string, unknown> {
  readonly level: (typeof METHODS)[number];
  readonly message: string;
}
