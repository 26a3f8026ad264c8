/** An ASN.1 value in DER or BER encoding. */
export interface DerValue {
  /** The first byte: class, constructed bit and type. */
  readonly tag: number;
  /** The value without its header. */
  readonly content: Buffer;
  /** The value including its header. */
  readonly bytes: Buffer;
}

/** The ASN.1 tags in use. */
export const TAG = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  null: 0x05,
  oid: 0x06,
  utf8String: 0x0c,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
} as const;

/** The bytes are not DER, or do not have the expected structure. */
class DerError extends Error {
  override readonly name = 'DerError';
}

/** No real format nests deeper, and a crafted file must not exhaust the stack. */
const DEPTH_MAX = 32;
const LENGTH_BYTES_MAX = 4;
const INDEFINITE = 0x80;
const CONSTRUCTED = 0x20;

/** @throws DerError unless a complete value starts at `at`; trailing bytes are ignored */
export function readDer(bytes: Buffer, at = 0, depth = 0): DerValue {
  const tag = bytes[at];
  const first = bytes[at + 1];
  if (tag === undefined || first === undefined) throw new DerError('the data ends too early');
  if ((tag & 0x1f) === 0x1f || depth > DEPTH_MAX) throw new DerError('this is not DER');
  if (first === INDEFINITE) return readIndefinite(bytes, at, depth);
  const lengthBytes = first < INDEFINITE ? 0 : first & 0x7f;
  const start = at + 2 + lengthBytes;
  if (lengthBytes > LENGTH_BYTES_MAX || start > bytes.length) throw new DerError('this is not DER');
  const length = lengthBytes === 0 ? first : bytes.readUIntBE(at + 2, lengthBytes);
  const end = start + length;
  if (end > bytes.length) throw new DerError('the data ends too early');
  return { tag, content: bytes.subarray(start, end), bytes: bytes.subarray(at, end) };
}

/** In BER, a value may end with two zero bytes instead of declaring its length. */
function readIndefinite(bytes: Buffer, at: number, depth: number): DerValue {
  const start = at + 2;
  let end = start;
  while (bytes[end] !== 0 || bytes[end + 1] !== 0) {
    end += readDer(bytes, end, depth + 1).bytes.length;
  }
  const content = bytes.subarray(start, end);
  return { tag: bytes[at] ?? 0, content, bytes: bytes.subarray(at, end + 2) };
}

/** The children of a sequence, a set or an explicit tag. */
export function partsOf(value: DerValue): readonly DerValue[] {
  const parts: DerValue[] = [];
  for (let at = 0; at < value.content.length;) {
    const part = readDer(value.content, at);
    parts.push(part);
    at += part.bytes.length;
  }
  return parts;
}

/**
 * Returns a nested value.
 *
 * @param path the zero-based child index at each level
 * @throws DerError if it does not exist
 */
export function partAt(value: DerValue, ...path: readonly number[]): DerValue {
  let found = value;
  for (const index of path) {
    const part = (found.tag & CONSTRUCTED) === 0 ? undefined : partsOf(found)[index];
    if (part === undefined) throw new DerError('a part is missing');
    found = part;
  }
  return found;
}

/** An octet string's content, which BER may have split into parts. */
export function octetsOf(value: DerValue): Buffer {
  if ((value.tag & CONSTRUCTED) === 0) return value.content;
  return Buffer.concat(partsOf(value).map(octetsOf));
}

/** Reads an integer. @throws DerError if it is longer than six bytes */
export function integerOf({ content }: DerValue): number {
  if (content.length === 0 || content.length > 6) throw new DerError('a number is out of range');
  return content.readIntBE(0, content.length);
}

/** An object identifier in dotted notation. */
export function oidOf({ tag, content }: DerValue): string {
  if (tag !== TAG.oid || content.length === 0)
    throw new DerError('an object identifier is missing');
  const numbers: bigint[] = [];
  let number = 0n;
  for (const byte of content) {
    number = (number << 7n) | BigInt(byte & 0x7f);
    if ((byte & 0x80) !== 0) continue;
    numbers.push(number);
    number = 0n;
  }
  const [both = 0n, ...rest] = numbers;
  const first = both < 80n ? both / 40n : 2n;
  return [first, both - first * 40n, ...rest].join('.');
}
