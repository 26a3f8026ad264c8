import type { Codec } from '@bellwether/cluster';
import { commandCodec, type Command } from '../sql/commands.ts';
import { unknownFormat } from '../sql/format.ts';

/** The transaction functions of the proposing replica. */
export interface Announce {
  readonly kind: 'announce';
  readonly names: readonly string[];
  /** Former members, whose announcements are deleted. */
  readonly forget: readonly number[];
}

/** A step of an import. An attempt is identified by the log index of its 'begin'. */
export type ImportStep = { readonly kind: 'import' } & (
  | { readonly step: 'begin'; readonly stalledAt: number }
  | { readonly step: 'heartbeat' | 'cancel'; readonly attempt: number }
  | { readonly step: 'chunk'; readonly attempt: number; readonly at: number; bytes: Uint8Array }
  | { readonly step: 'finish'; readonly attempt: number; readonly at: number }
);

export type DatabaseCommand = Command | Announce | ImportStep;

export const isSql = (command: DatabaseCommand): command is Command =>
  command.kind !== 'announce' && command.kind !== 'import';

/** The state machine's version. 2 has the write lock, rehearsed transactions and timed commands. */
export const VERSION = 2;

export function requiredVersion(command: DatabaseCommand): number {
  return command.kind === 'lock' || 'timeMs' in command ? VERSION : 1;
}

/** The first byte of an SQL command is lower. */
const CONTROL_TAG = 128;
const HEAD_BYTES = 5;
const STEPS = new Set(['begin', 'heartbeat', 'cancel', 'chunk', 'finish']);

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
    const isKnown =
      command.kind === 'import' ? STEPS.has(command.step) : command.kind === 'announce';
    if (!isKnown) throw unknownFormat('a command of an unknown kind in its log');
    const isChunk = command.kind === 'import' && command.step === 'chunk';
    return isChunk ? { ...command, bytes: bytes.subarray(end) } : command;
  },
};
