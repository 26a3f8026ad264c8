import { TAG } from '@bellwether/basics';

/** Times before this are encoded with a two-digit year. */
const UTC_TIME_END_MS = Date.UTC(2050, 0, 1);

/** Encodes one tag-length-value triple. */
export function derValue(tag: number, ...contents: readonly Buffer[]): Buffer {
  const content = Buffer.concat(contents);
  return Buffer.concat([Buffer.from([tag, ...lengthBytes(content.length)]), content]);
}

function lengthBytes(length: number): readonly number[] {
  if (length < 0x80) return [length];
  const bytes: number[] = [];
  for (let rest = length; rest > 0; rest = Math.floor(rest / 256)) bytes.unshift(rest % 256);
  return [0x80 | bytes.length, ...bytes];
}

export const derSequence = (...parts: readonly Buffer[]): Buffer =>
  derValue(TAG.sequence, ...parts);

export const derOctets = (content: Buffer): Buffer => derValue(TAG.octetString, content);

export const derTrue = derValue(TAG.boolean, Buffer.from([0xff]));

/** A bit string of whole bytes. */
export const derBits = (content: Buffer, unusedBits = 0): Buffer =>
  derValue(TAG.bitString, Buffer.from([unusedBits]), content);

/** A non-negative integer, from big-endian bytes. */
export function derNumber(bytes: Buffer): Buffer {
  const start = bytes.findIndex((byte) => byte !== 0);
  const digits = start === -1 ? Buffer.from([0]) : bytes.subarray(start);
  const isSigned = ((digits[0] ?? 0) & 0x80) !== 0;
  return derValue(TAG.integer, Buffer.from(isSigned ? [0] : []), digits);
}

/** An object identifier, from its dotted form. */
export function derOid(text: string): Buffer {
  const [first = 0, second = 0, ...rest] = text.split('.').map(Number);
  return derValue(TAG.oid, Buffer.from([first * 40 + second, ...rest].flatMap(base128)));
}

/** Seven bits per byte; the top bit means that more bytes follow. */
function base128(number: number): readonly number[] {
  const bytes = [number % 128];
  for (let rest = Math.floor(number / 128); rest > 0; rest = Math.floor(rest / 128)) {
    bytes.unshift(0x80 | (rest % 128));
  }
  return bytes;
}

/** In whole seconds, with a two-digit year until 2049 (RFC 5280, section 4.1.2.5). */
export function derTime(timeMs: number): Buffer {
  const digits = new Date(timeMs).toISOString().replace(/\.\d+|[-:T]/g, '');
  return timeMs < UTC_TIME_END_MS
    ? derValue(TAG.utcTime, Buffer.from(digits.slice(2)))
    : derValue(TAG.generalizedTime, Buffer.from(digits));
}
