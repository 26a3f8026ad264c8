/*
 * Commands, the chunks of a snapshot and the frames of the table are all lists of operations, in
 * format 1: that number in a byte, and then each operation's code in a byte and its fields. A number
 * is a float64, a path or text has its length in a uint16, and bytes or blocks have theirs in a
 * uint32. All are little-endian.
 */
import { isSafePath } from '../paths.ts';
import { type Attributes, type Blocks, KINDS } from './entry.ts';

const FORMAT = 1;

/** Who may change the folders, and what has been applied. */
export interface Position {
  readonly index: number;
  /** The highest fencing token. */
  readonly token: number;
  /** The index of the latest `begin`, and the number of commands that have followed it. */
  readonly session: number;
  readonly sequence: number;
}

/** These change the draft. */
export type Edit =
  | ({ readonly type: 'put'; readonly path: string } & Attributes)
  | { readonly type: 'write'; readonly path: string; readonly offset: number; bytes: Buffer }
  | { readonly type: 'copy'; readonly path: string; readonly from: string }
  | { readonly type: 'remove'; readonly path: string }
  /** Takes the place of `write` in the table. */
  | { readonly type: 'blocks'; readonly path: string; readonly first: number; blocks: Blocks };

export type Operation =
  | Edit
  /** A replica takes over, and the draft is discarded. */
  | { readonly type: 'begin'; readonly token: number; readonly replica: string }
  /** Opens each command with edits. */
  | { readonly type: 'continue'; readonly session: number; readonly sequence: number }
  /** The draft becomes what a successor gets. */
  | { readonly type: 'publish'; readonly version: number }
  /** Ends a snapshot, and each checkpoint in the table. */
  | ({ readonly type: 'position' } & Position);

type Field = 'number' | 'path' | 'text' | 'kind' | 'bytes' | 'blocks';

/** The order of the operations gives their codes, from 1 on. */
const LAYOUTS: Readonly<Record<Operation['type'], Readonly<Record<string, Field>>>> = {
  begin: { token: 'number', replica: 'text' },
  continue: { session: 'number', sequence: 'number' },
  publish: { version: 'number' },
  position: { index: 'number', token: 'number', session: 'number', sequence: 'number' },
  put: {
    path: 'path',
    kind: 'kind',
    mode: 'number',
    uid: 'number',
    gid: 'number',
    mtimeUs: 'number',
    size: 'number',
    target: 'text',
  },
  write: { path: 'path', offset: 'number', bytes: 'bytes' },
  copy: { path: 'path', from: 'path' },
  remove: { path: 'path' },
  blocks: { path: 'path', first: 'number', blocks: 'blocks' },
};

const TYPES = Object.keys(LAYOUTS) as readonly Operation['type'][];
const FIELDS = TYPES.map((type) => Object.entries(LAYOUTS[type]));

type Values = Record<string, unknown>;

export function sizeOf(operation: Operation): number {
  let size = 1;
  for (const [name, field] of FIELDS[TYPES.indexOf(operation.type)]!) {
    const { length } = (operation as Values)[name] as { length: number };
    if (field === 'number' || field === 'kind') size += field === 'kind' ? 1 : 8;
    else if (field === 'path' || field === 'text') size += 2 + length;
    else size += 4 + (field === 'blocks' ? 4 * length : length);
  }
  return size;
}

export function encode(
  operations: readonly Operation[],
  allocate = (length: number): Buffer => Buffer.allocUnsafe(length),
): Buffer {
  const buffer = allocate(operations.reduce((sum, it) => sum + sizeOf(it), 1));
  let at = buffer.writeUInt8(FORMAT);
  for (const operation of operations) {
    const code = TYPES.indexOf(operation.type);
    at = buffer.writeUInt8(code + 1, at);
    for (const [name, field] of FIELDS[code]!)
      at = writeField(buffer, at, field, (operation as Values)[name]);
  }
  return buffer;
}

function writeField(buffer: Buffer, at: number, field: Field, value: unknown): number {
  if (field === 'number') return buffer.writeDoubleLE(value as number, at);
  if (field === 'kind') return buffer.writeUInt8(KINDS.indexOf(value as Attributes['kind']), at);
  if (typeof value === 'string') {
    at = buffer.writeUInt16LE(value.length, at);
    return at + buffer.write(value, at, 'latin1');
  }
  at = buffer.writeUInt32LE((value as Buffer | Blocks).length, at);
  if (field === 'bytes') return at + (value as Buffer).copy(buffer, at);
  for (const number of Array.from(value as Blocks)) at = buffer.writeInt32LE(number, at);
  return at;
}

/** The result refers to `bytes`. @throws Error if they are not a list of operations */
export function decode(bytes: Uint8Array): Operation[] {
  const reader = new Reader(bytes);
  const format = reader.take(1)[0];
  if (format !== FORMAT)
    throw new Error(`the folder's data has format ${format}: use a newer release of Bellwether`);
  const operations: Operation[] = [];
  while (!reader.isAtEnd) {
    const code = reader.take(1)[0]! - 1;
    const values: Values = { type: TYPES[code] ?? malformed('an unknown operation') };
    for (const [name, field] of FIELDS[code]!) values[name] = reader.read(field);
    if (values['kind'] === 'hardLink') checkPath(values['target'] as string);
    operations.push(values as Operation);
  }
  return operations;
}

/** Groups operations into lists of about `bytes`. */
export function* inLists(operations: Iterable<Operation>, bytes: number): Generator<Operation[]> {
  let [list, size] = [[] as Operation[], 0];
  for (const operation of operations) {
    if (size >= bytes) {
      yield list;
      [list, size] = [[], 0];
    }
    list.push(operation);
    size += sizeOf(operation);
  }
  yield list;
}

class Reader {
  readonly #buffer: Buffer;
  #at = 0;

  constructor({ buffer, byteOffset, length }: Uint8Array) {
    this.#buffer = Buffer.from(buffer, byteOffset, length);
  }

  get isAtEnd(): boolean {
    return this.#at === this.#buffer.length;
  }

  take(length: number): Buffer {
    return this.#buffer.subarray(this.#skip(length), this.#at);
  }

  read(field: Field): unknown {
    const buffer = this.#buffer;
    if (field === 'kind') return KINDS[buffer[this.#skip(1)]!] ?? malformed('an unknown kind');
    if (field === 'number') {
      const number = buffer.readDoubleLE(this.#skip(8));
      if (!Number.isInteger(number)) malformed(`the number ${number}`);
      // Small integers need no memory of their own.
      return (number | 0) === number ? number | 0 : number;
    }
    if (field === 'path' || field === 'text') {
      const length = buffer.readUInt16LE(this.#skip(2));
      const text = buffer.toString('latin1', this.#skip(length), this.#at);
      return field === 'path' ? checkPath(text) : text;
    }
    const length = buffer.readUInt32LE(this.#skip(4));
    if (field === 'bytes') return this.take(length);
    const start = this.#skip(4 * length);
    return Array.from({ length }, (_, at) => buffer.readInt32LE(start + 4 * at));
  }

  #skip(length: number): number {
    if (this.#at + length > this.#buffer.length) malformed('an incomplete operation');
    return (this.#at += length) - length;
  }
}

const checkPath = (path: string): string =>
  isSafePath(path) ? path : malformed(`the path ${JSON.stringify(path)}`);

function malformed(what: string): never {
  throw new Error(`the folder's data has ${what}`);
}
