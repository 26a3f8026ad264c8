/*
 * The layout of a command in the log. Numbers are little-endian.
 *
 *     format u8 (1) | kind u8 | fields
 *     format u8 (2) | kind u8 | time f64 | fields
 *     format u8 (3) | deadline f64 | a command of format 1 or 2
 *
 *     1 statements    seed | count u32 | count x (sql | count u32 | count x value)
 *     2 script        seed | sql
 *     3 transaction   seed | name | arguments, as bytes of valueCodec
 *     4 migrate       seed | number u32 | name | sql
 *     5 check         cursor
 *     6 replay        seed | after f64 | foreign keys off u8 | number u32 | count u32 | count x step
 *     7 part          as replay
 *     8 lock          action u8 | value f64
 *
 * A step is: has failed u8 | text number u32 | sql, if that number is new | count u32 | count x value.
 * Format 2 and the kinds from 6 need version 2 of the state machine, and format 3 version 4.
 *
 * A seed has 16 bytes. Bytes are a length u32 and the contents; text is its bytes in UTF-8. A value
 * is a tag u8 and then nothing (0, NULL), an f64 (1 and 5), an i64 (2), text (3) or bytes (4).
 * An f64 is a REAL, except that a safe integer with the tag 1 is an INTEGER. The tag 5 needs version 4.
 */
import type { Codec } from '@bellwether/cluster';
import type { SqlValue } from '../types.ts';
import { asInteger } from './values.ts';

export interface BoundStatement {
  readonly sql: string;
  /** One for each placeholder. A number is a REAL, and a bigint an INTEGER. */
  readonly values: readonly SqlValue[];
}

export interface LoggedStep extends BoundStatement {
  /** The transaction caught its error. */
  readonly hasFailed: boolean;
}

export interface TransactionHeader {
  readonly seed: Uint8Array;
  readonly timeMs: number;
  readonly areForeignKeysOff: boolean;
}

interface Rehearsed extends TransactionHeader {
  /** The lock's `lastWrite` in the state on which the transaction was rehearsed. */
  readonly after: number;
  /** The count of parts before this entry. */
  readonly number: number;
  readonly statements: readonly LoggedStep[];
}

const ACTIONS = ['joinExclusive', 'joinShared', 'renew', 'leave', 'evict'] as const;

/**
 * The seed is the proposer's randomness for `random()` and `randomblob()`. Without a time, that of
 * the log entry counts. A write whose entry is later than its deadline is blocked.
 */
type Write<Kind, Fields> = Readonly<
  { kind: Kind; seed: Uint8Array; timeMs?: number; deadlineMs?: number } & Fields
>;

export type WriteCommand =
  | Write<'statements', { statements: readonly BoundStatement[] }>
  | Write<'script', { sql: string }>
  | Write<'transaction', { name: string; args: Uint8Array }>
  | Write<'migrate', { number: number; name: string; sql: string }>
  | Write<'replay', Rehearsed>
  | Write<'part', Rehearsed>;

export type Command =
  | WriteCommand
  | { readonly kind: 'check'; readonly cursor: string }
  /** The value is the lease of a join in ms, or the replica to evict. */
  | { readonly kind: 'lock'; readonly action: (typeof ACTIONS)[number]; readonly value: number };

export type CommandOf<Kind> = Extract<Command, { kind: Kind }>;

export const SEED_BYTES = 16;

const FORMAT = { plain: 1, timed: 2, deadline: 3 } as const;
const KIND = {
  statements: 1,
  script: 2,
  transaction: 3,
  migrate: 4,
  check: 5,
  replay: 6,
  part: 7,
  lock: 8,
} as const;
const TAG = { null: 0, number: 1, bigint: 2, text: 3, bytes: 4, wholeReal: 5 } as const;

/** In the log, a whole number has a tag of its own. The calls of scripts have one for all numbers. */
type Use = 'log' | 'call';

const codecFor = (use: Use): Codec<Command> => ({
  encode(command) {
    const buffer = Buffer.allocUnsafe(encodedBytes(command));
    writeCommand(new Output(buffer, use), command);
    return buffer;
  },
  decode: (bytes) => readCommand(new Input(bytes, use)),
});

export const commandCodec = codecFor('log');
/** Replicas of every release read it. */
export const callCodec = codecFor('call');

export const hasWholeReal = ({ values }: BoundStatement): boolean =>
  values.some(Number.isSafeInteger);

export function encodedBytes(command: Command): number {
  const output = new Output(undefined);
  writeCommand(output, command);
  return output.offset;
}

function writeCommand(output: Output, command: Command): Output {
  const { timeMs, deadlineMs } = command as Partial<WriteCommand>;
  if (deadlineMs !== undefined) output.u8(FORMAT.deadline).f64(deadlineMs);
  output.u8(timeMs === undefined ? FORMAT.plain : FORMAT.timed).u8(KIND[command.kind]);
  if (timeMs !== undefined) output.f64(timeMs);
  if (command.kind === 'lock') return output.u8(ACTIONS.indexOf(command.action)).f64(command.value);
  if (command.kind === 'check') return output.text(command.cursor);
  output.raw(command.seed);
  switch (command.kind) {
    case 'script':
      return output.text(command.sql);
    case 'transaction':
      return output.text(command.name).bytes(command.args);
    case 'migrate':
      return output.u32(command.number).text(command.name).text(command.sql);
    case 'statements':
      output.u32(command.statements.length);
      for (const { sql, values } of command.statements) {
        output.text(sql).u32(values.length);
        for (const value of values) writeValue(output, value);
      }
      return output;
    case 'replay':
    case 'part':
      output.f64(command.after).u8(Number(command.areForeignKeysOff)).u32(command.number);
      return writeSteps(output, command.statements);
  }
}

function writeSteps(output: Output, steps: readonly LoggedStep[]): Output {
  const numbers = new Map<string, number>();
  output.u32(steps.length);
  for (const step of steps) writeStep(output, step, numbers);
  return output;
}

function writeStep(output: Output, step: LoggedStep, numbers: Map<string, number>): Output {
  const { sql, values, hasFailed } = step;
  output.u8(Number(hasFailed)).u32(numbers.get(sql) ?? numbers.size);
  if (!numbers.has(sql)) {
    numbers.set(sql, numbers.size);
    output.text(sql);
  }
  output.u32(values.length);
  for (const value of values) writeValue(output, value);
  return output;
}

/** Returns a function that measures consecutive steps of one entry. */
export function stepMeter(): (step: BoundStatement) => number {
  const numbers = new Map<string, number>();
  return ({ sql, values }) =>
    writeStep(new Output(undefined), { sql, values, hasFailed: false }, numbers).offset;
}

function writeValue(output: Output, value: SqlValue): Output {
  if (typeof value === 'number') {
    const isWhole = output.use === 'log' && Number.isSafeInteger(value);
    return output.u8(isWhole ? TAG.wholeReal : TAG.number).f64(value);
  }
  if (typeof value === 'string') return output.u8(TAG.text).text(value);
  if (typeof value === 'bigint') return output.u8(TAG.bigint).i64(value);
  return value === null ? output.u8(TAG.null) : output.u8(TAG.bytes).bytes(value);
}

function readCommand(input: Input): Command {
  const format = input.u8();
  if (format === FORMAT.plain) return readFields(input, input.u8(), 0);
  if (format === FORMAT.deadline) {
    const deadlineMs = input.f64();
    return Object.assign(readCommand(input), { deadlineMs });
  }
  if (format !== FORMAT.timed) throw unknown('format', format);
  const kind = input.u8();
  const timeMs = input.f64();
  return Object.assign(readFields(input, kind, timeMs), { timeMs });
}

function readFields(input: Input, kind: number, timeMs: number): Command {
  if (kind === KIND.lock) return { kind: 'lock', action: readAction(input), value: input.f64() };
  if (kind === KIND.check) return { kind: 'check', cursor: input.text() };
  const seed = input.raw(SEED_BYTES);
  switch (kind) {
    case KIND.statements:
      return { kind: 'statements', seed, statements: input.list(readStatement) };
    case KIND.script:
      return { kind: 'script', seed, sql: input.text() };
    case KIND.transaction:
      return { kind: 'transaction', seed, name: input.text(), args: input.bytes() };
    case KIND.migrate:
      return { kind: 'migrate', seed, number: input.u32(), name: input.text(), sql: input.text() };
    case KIND.replay:
      return { kind: 'replay', seed, timeMs, ...readRehearsed(input) };
    case KIND.part:
      return { kind: 'part', seed, timeMs, ...readRehearsed(input) };
    default:
      throw unknown('kind', kind);
  }
}

function readAction(input: Input): CommandOf<'lock'>['action'] {
  const number = input.u8();
  if (number >= ACTIONS.length) throw unknown('lock action', number);
  return ACTIONS[number]!;
}

function readRehearsed(input: Input): Omit<Rehearsed, 'seed' | 'timeMs'> {
  const texts: string[] = [];
  const readStep = (): LoggedStep => ({
    hasFailed: input.u8() === 1,
    sql: (texts[input.u32()] ??= input.text()),
    values: input.list(readValue),
  });
  return {
    after: input.f64(),
    areForeignKeysOff: input.u8() === 1,
    number: input.u32(),
    statements: input.list(readStep),
  };
}

const readStatement = (input: Input): BoundStatement => ({
  sql: input.text(),
  values: input.list(readValue),
});

function readValue(input: Input): SqlValue {
  const tag = input.u8();
  if (tag === TAG.wholeReal) return input.f64();
  if (tag === TAG.number) return input.use === 'log' ? asInteger(input.f64()) : input.f64();
  if (tag === TAG.text) return input.text();
  if (tag === TAG.null) return null;
  if (tag === TAG.bigint) return input.i64();
  if (tag === TAG.bytes) return input.bytes();
  throw unknown('value tag', tag);
}

const unknown = (field: string, value: number): Error =>
  new Error(`an SQL command has the unknown ${field} ${value}: upgrade this replica`);

/** Without a buffer, it only measures. */
class Output {
  offset = 0;
  readonly use: Use;
  readonly #buffer: Buffer | undefined;

  constructor(buffer: Buffer | undefined, use: Use = 'log') {
    this.use = use;
    this.#buffer = buffer;
  }

  u8(value: number): this {
    this.#buffer?.writeUInt8(value, this.offset);
    return this.#advance(1);
  }

  u32(value: number): this {
    this.#buffer?.writeUInt32LE(value, this.offset);
    return this.#advance(4);
  }

  f64(value: number): this {
    this.#buffer?.writeDoubleLE(value, this.offset);
    return this.#advance(8);
  }

  i64(value: bigint): this {
    this.#buffer?.writeBigInt64LE(value, this.offset);
    return this.#advance(8);
  }

  raw(bytes: Uint8Array): this {
    this.#buffer?.set(bytes, this.offset);
    return this.#advance(bytes.length);
  }

  bytes(bytes: Uint8Array): this {
    return this.u32(bytes.length).raw(bytes);
  }

  text(text: string): this {
    const length = this.#buffer?.write(text, this.offset + 4) ?? Buffer.byteLength(text);
    return this.u32(length).#advance(length);
  }

  #advance(bytes: number): this {
    this.offset += bytes;
    return this;
  }
}

class Input {
  readonly use: Use;
  readonly #buffer: Buffer;
  #offset = 0;

  constructor(bytes: Uint8Array, use: Use) {
    this.use = use;
    this.#buffer = Buffer.isBuffer(bytes)
      ? bytes
      : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  u8(): number {
    return this.#buffer.readUInt8(this.#take(1));
  }

  u32(): number {
    return this.#buffer.readUInt32LE(this.#take(4));
  }

  f64(): number {
    return this.#buffer.readDoubleLE(this.#take(8));
  }

  i64(): bigint {
    return this.#buffer.readBigInt64LE(this.#take(8));
  }

  raw(length: number): Uint8Array {
    return this.#buffer.subarray(this.#take(length), this.#offset);
  }

  bytes(): Uint8Array {
    return this.raw(this.u32());
  }

  text(): string {
    return this.#buffer.toString('utf8', this.#take(this.u32()), this.#offset);
  }

  list<T>(read: (input: Input) => T): T[] {
    const items: T[] = [];
    for (let left = this.u32(); left > 0; left--) items.push(read(this));
    return items;
  }

  /** Returns the offset of the next bytes, and moves past them. */
  #take(bytes: number): number {
    this.#offset += bytes;
    if (this.#offset > this.#buffer.length) throw new Error('an SQL command is truncated');
    return this.#offset - bytes;
  }
}
