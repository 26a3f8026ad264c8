import type { Codec, RestoreSink } from './state-machine.ts';
import { type Dialect, jsonDialect, valueDialect } from './codecs/dialects.ts';
import { CHUNK_CHARS, EXTENDED_COMMAND_MARK } from './codecs/format.ts';
import { Reader } from './codecs/reader.ts';
import { sharedObjectsOf } from './codecs/references.ts';
import { SmallJson } from './codecs/small-json.ts';
import { encodeValue, type WriterOptions } from './codecs/writer.ts';
import { EMBEDDING_LIMITS } from './embedding/limits.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const MARK = EXTENDED_COMMAND_MARK.charCodeAt(0);

/**
 * A codec for commands made of plain objects, arrays, strings, numbers (also NaN, Infinity and -0),
 * booleans, null, undefined, BigInt, Map, Set, Date, Uint8Array and Buffer. They are decoded with
 * the same types and order. An object that occurs twice is decoded as two copies.
 *
 * `encode` throws a TypeError with the path of any other value, such as a class instance, a
 * function or a circular reference. `decode` also reads the commands of `jsonCodec`.
 */
export function valueCodec<T>(): Codec<T> {
  return {
    encode: (command) => encodeCommand(command, valueDialect, 'valueCodec'),
    decode: (bytes) => decodeCommand(bytes) as T,
  };
}

/**
 * Encodes a state of any size, made of the values that `valueCodec` accepts. An object that
 * occurs more than once, also in a cycle, is restored as one object.
 *
 * The whole state is encoded during the call, so later commands cannot change the snapshot; the
 * chunks stay in memory, outside the JavaScript heap, until the snapshot has been written.
 *
 * @throws TypeError with the path of a value that would not be restored as it is
 */
export function valueSnapshot(state: unknown): Iterable<Uint8Array> {
  const options = { dialect: valueDialect, helper: 'valueSnapshot', mayRefer: true };
  return encodeState(state, options, () => true);
}

/**
 * Restores a snapshot of `valueSnapshot` or `jsonSnapshot`, parsing each chunk as it arrives.
 *
 * @param onState receives the state after the last chunk
 * @param read converts the parsed value to the state, for example from an older layout
 */
export function valueRestore<T>(
  onState: (state: T) => void,
  read: (parsed: unknown) => T = (parsed) => parsed as T,
): RestoreSink {
  const reader = new Reader();
  return {
    write: (chunk) => reader.write(chunk),
    end: () => onState(read(reader.end())),
  };
}

/**
 * A codec for commands as JSON. As in `JSON.stringify`, undefined properties are omitted, a value
 * with `toJSON` is replaced by its result (a Date becomes a string), and a class instance becomes a
 * plain object with its public fields.
 *
 * `encode` throws a TypeError with the path of a value whose content JSON would lose, such as a
 * Map, a Set, a Uint8Array or NaN; `valueCodec` keeps these. `decode` also reads the commands of
 * `valueCodec`, so a cluster can switch to it in one rolling deployment. It also refuses an
 * instance that has methods but no public fields.
 */
export function jsonCodec<T>(): Codec<T> {
  return {
    encode: (command) => encodeCommand(command, jsonDialect, 'jsonCodec'),
    decode: (bytes) => decodeCommand(bytes) as T,
  };
}

/**
 * Like `valueSnapshot`, but writes JSON, by the rules of `jsonCodec`. An object that occurs twice is
 * written twice, with white space by which `jsonRestore` makes it one again.
 *
 * @throws TypeError with the path of a cycle, or of a value whose content JSON would lose
 */
export function jsonSnapshot(state: unknown): Iterable<Uint8Array> {
  const options = { dialect: jsonDialect, helper: 'jsonSnapshot' };
  return encodeState(state, options, (it) => typeof Reflect.get(it, 'toJSON') !== 'function');
}

/**
 * Restores a snapshot of `jsonSnapshot` or `valueSnapshot`; the same as `valueRestore`.
 *
 * @param onState receives the state after the last chunk
 * @param read converts the parsed value to the state, for example from an older layout
 */
export function jsonRestore<T>(
  onState: (state: T) => void,
  read?: (parsed: unknown) => T,
): RestoreSink {
  return valueRestore(onState, read);
}

function encodeCommand(command: unknown, dialect: Dialect, helper: string): Uint8Array {
  if (new SmallJson(EMBEDDING_LIMITS.commandBytesMax).accepts(command)) {
    return encoder.encode(JSON.stringify(command));
  }
  const options = { dialect, helper, root: 'command', chunkChars: CHUNK_CHARS };
  const { chunks, isJson } = encodeValue(command, options);
  return Buffer.concat(isJson ? chunks : [Uint8Array.of(MARK), ...chunks]);
}

function decodeCommand(bytes: Uint8Array): unknown {
  if (bytes[0] !== MARK) return JSON.parse(decoder.decode(bytes));
  const reader = new Reader();
  reader.write(bytes.subarray(1));
  return reader.end();
}

function encodeState(
  state: unknown,
  options: Pick<WriterOptions, 'dialect' | 'helper' | 'mayRefer'>,
  isKept: (value: object) => boolean,
): Iterable<Uint8Array> {
  const found = sharedObjectsOf(state, isKept);
  const shared = found.size > 0 ? found : undefined;
  return encodeValue(state, { ...options, root: 'state', chunkChars: CHUNK_CHARS, shared }).chunks;
}
