import { inspect } from 'node:util';

export interface LogLine {
  readonly time: string;
  readonly level: string;
  readonly area: string;
  readonly message: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** Limits client-supplied text, so that it cannot fill the disk. */
const TEXT_LENGTH_MAX = 2_000;

/** `2026-12-24T19:05:51.123Z WARN  server: request too long length=2000000` */
export function formatText(line: LogLine): string {
  return `${line.time} ${line.level.toUpperCase().padEnd(5)} ${formatMessage(line)}`;
}

/** A line without time and level. */
export function formatMessage({ area, message, fields }: LogLine): string {
  const pairs = Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => ` ${key}=${textValue(value)}`);
  return `${area}: ${oneLine(cut(message))}${pairs.join('')}`;
}

/** One JSON object. Fields cannot override the line's own keys. */
export function formatJson({ fields, ...own }: LogLine): string {
  const line = { ...own, ...fields, ...own };
  return oneLine(JSON.stringify(line, (_key, value: unknown) => jsonValue(value)));
}

/**
 * The key under which repeats are counted. It ignores the port and session of a client, which
 * change when the client reconnects.
 */
export function keyOf(message: string, fields: LogLine['fields']): string {
  const { client, sessionId: _, ...others } = fields;
  const host = typeof client === 'string' ? client.replace(/:\d+$/, '') : client;
  return formatText({ time: '', level: '', area: '', message, fields: { ...others, host } });
}

function textValue(value: unknown): string {
  const text = cut(typeof value === 'string' ? value : plain(value));
  return oneLine(/^[^\s"=]+$/.test(text) ? text : JSON.stringify(text));
}

function plain(value: unknown): string {
  if (value instanceof Error) return value.message;
  return inspect(value, { breakLength: Infinity, depth: 4 });
}

function jsonValue(value: unknown): unknown {
  if (value instanceof Error) return { name: value.name, message: cut(value.message) };
  if (typeof value === 'string') return cut(value);
  return typeof value === 'bigint' ? String(value) : value;
}

function cut(text: string): string {
  return text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX)}...` : text;
}

const SHORT: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/**
 * Escapes control characters and bidirectional marks as JSON does, so that logged text can neither
 * forge log lines nor manipulate a terminal.
 */
export function oneLine(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\p{Cs}\u2028\u2029]/gu, (character) => {
    const units = Array.from({ length: character.length }, (_, at) => character.charCodeAt(at));
    const numbers = units.map((unit) => `\\u${unit.toString(16).padStart(4, '0')}`);
    return SHORT[character] ?? numbers.join('');
  });
}
