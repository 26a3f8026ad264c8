import { JuteWriter } from '@bellwether/protocol';

/**
 * The contents of a quota znode, such as `count=2,bytes=10` or
 * `count=2,bytes=10=;byteHardLimit=20;countHardLimit=3` (StatsTrack). Both separators are accepted.
 * A value that is -1 or cannot be parsed means no limit.
 */
export type QuotaValues = ReadonlyMap<string, number>;

export const QuotaKey = {
  count: 'count',
  bytes: 'bytes',
  countHard: 'countHardLimit',
  bytesHard: 'byteHardLimit',
} as const;

export const NO_LIMIT = -1;

const TEXT_CHARS_MAX = 1024;

/** Parses the data of a quota znode. */
export function readQuotaValues(data: Uint8Array | null): QuotaValues {
  const values = new Map<string, number>();
  for (const pair of asciiOf(data).split(/[,;]+/)) {
    const [key, text] = pair.split('=');
    if (key === undefined || key === '' || text === undefined) continue;
    const value = text === '' ? NO_LIMIT : Number(text);
    if (Number.isSafeInteger(value)) values.set(key, value);
  }
  return values;
}

/** Returns one value, or NO_LIMIT if it is absent. */
export function quotaValue(values: QuotaValues, key: string): number {
  return values.get(key) ?? NO_LIMIT;
}

/** Formats values as ZooKeeper does: count and bytes first, then the rest sorted by name. */
export function writeQuotaValues(values: QuotaValues): Uint8Array {
  const { count, bytes } = QuotaKey;
  let text = `count=${quotaValue(values, count)},bytes=${quotaValue(values, bytes)}`;
  const others = [...values].filter(([key]) => key !== count && key !== bytes);
  others.sort(([a], [b]) => (a < b ? -1 : 1));
  if (others.length > 0) text += '=';
  for (const [key, value] of others) text += `;${key}=${value}`;
  return utf8Of(text);
}

/** Formats the usage of a subtree. */
export function writeQuotaStats(count: number, bytes: number): Uint8Array {
  return utf8Of(`count=${count},bytes=${bytes}`);
}

function asciiOf(data: Uint8Array | null): string {
  if (data === null || data.length > TEXT_CHARS_MAX) return '';
  return String.fromCharCode(...data);
}

function utf8Of(text: string): Uint8Array {
  const writer = new JuteWriter(text.length + 4);
  writer.writeString(text);
  return writer.copy().subarray(4);
}
