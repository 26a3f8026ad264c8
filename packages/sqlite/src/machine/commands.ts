import type { Codec } from '@bellwether/cluster';
import { commandCodec, type Command, sqlVersionOf } from '../sql/commands.ts';
import { unknownFormat } from '../sql/format.ts';

/** The transaction functions of the proposing replica. */
export interface Announce {
  readonly kind: 'announce';
  readonly names: readonly string[];
  /** Former members, whose announcements are deleted. */
  readonly forget: readonly number[];
}

/** The result of a replica's verification of its file. It changes no state. */
export interface Condition {
  readonly kind: 'condition';
  readonly file: 'damaged' | 'intact';
}

/** A step of an import. An attempt is identified by the log index of its 'begin' or 'load'. */
export type ImportStep = { readonly kind: 'import' } & (
  | { readonly step: 'begin'; readonly stalledAt: number }
  | { readonly step: 'load' }
  | { readonly step: 'heartbeat' | 'cancel'; readonly attempt: number }
  | { readonly step: 'chunk'; readonly attempt: number; readonly at: number; bytes: Uint8Array }
  | { readonly step: 'finish'; readonly attempt: number; readonly at: number }
);

export type DatabaseCommand = Command | Announce | ImportStep | Condition;

export const isSql = (command: DatabaseCommand): command is Command =>
  command.kind !== 'announce' && command.kind !== 'import' && command.kind !== 'condition';

/**
 * The state machine's version. 2 has the write lock, rehearsed transactions and timed commands,
 * 3 the mode 'kept' of `countersPragma`, and 4 deadlines and whole numbers that are bound as REAL.
 */
export const VERSION = 4;
export const TIMED_VERSION = 2;

export function requiredVersion(command: DatabaseCommand): number {
  if (command.kind === 'announce') return 1;
  if (command.kind === 'import') return command.step === 'load' ? 2 : 1;
  if (command.kind === 'condition' || command.kind === 'lock') return 2;
  return Math.max('timeMs' in command ? TIMED_VERSION : 1, sqlVersionOf(command));
}

/** The first byte of an SQL command is lower. */
const CONTROL_TAG = 128;
const HEAD_BYTES = 5;
const STEPS = new Set(['begin', 'load', 'heartbeat', 'cancel', 'chunk', 'finish']);

/** Other commands than SQL are the tag, a 32-bit length, that much JSON, and a chunk's bytes. */
export const databaseCodec: Codec<DatabaseCommand> = {
  encode(command) {
    if (isSql(command)) return commandCodec.encode(command);
    const json = Buffer.from(JSON.stringify({ ...command, bytes: undefined }));
    const head = Buffer.alloc(HEAD_BYTES, CONTROL_TAG);
    head.writeUInt32BE(json.length, 1);
    return Buffer.concat('bytes' in command ? [head, json, command.bytes] : [head, json]);
  },
  decode(bytes) {
    if (bytes[0] !== CONTROL_TAG) return commandCodec.decode(bytes);
    const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    const end = HEAD_BYTES + buffer.readUInt32BE(1);
    const command = JSON.parse(buffer.toString('utf8', HEAD_BYTES, end)) as DatabaseCommand;
    const isKnown = command.kind === 'import' ? STEPS.has(command.step) : !isSql(command);
    if (!isKnown) throw unknownFormat('a command of an unknown kind in its log');
    const isChunk = command.kind === 'import' && command.step === 'chunk';
    return isChunk ? { ...command, bytes: bytes.subarray(end) } : command;
  },
};
