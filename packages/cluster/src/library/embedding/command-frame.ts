/*
 * Layout of an embedded state machine's command, after the common header (command.ts):
 *
 *     flags u8 | [term f64] | [version u32] | command
 *
 * - flag 1: execute the command only if it is ordered in this term.
 * - flag 2: the command needs this version of the state machine. Written only after every member
 *   has reported a version, so a release that does not know the flag never receives it.
 */
import type { Term } from '@bellwether/raft';
import { readFloat64, readUint32, writeFloat64, writeUint32 } from '../../shared/command.ts';
import { FIRST_VERSION } from '../../shared/membership/self-report.ts';

const HAS_TERM = 1;
const HAS_VERSION = 2;

export interface FramedCommand {
  /** If set, the only term in which the command may be executed. */
  readonly onlyInTerm: Term | undefined;
  /** The lowest version of the state machine that can execute it. */
  readonly version: number;
  /** A view into the framed bytes. */
  readonly command: Uint8Array;
}

const versionOffset = (flags: number): number => (flags & HAS_TERM ? 9 : 1);
const headerBytes = (flags: number): number => versionOffset(flags) + (flags & HAS_VERSION ? 4 : 0);

export function frameCommand(
  command: Uint8Array,
  onlyInTerm: Term | undefined,
  version = FIRST_VERSION,
): Uint8Array {
  const flags =
    (onlyInTerm === undefined ? 0 : HAS_TERM) | (version === FIRST_VERSION ? 0 : HAS_VERSION);
  // Pooled, because the consensus copies it at once. Every byte is set below.
  const bytes = Buffer.allocUnsafe(headerBytes(flags) + command.length);
  bytes[0] = flags;
  if (onlyInTerm !== undefined) writeFloat64(bytes, 1, onlyInTerm);
  if (flags & HAS_VERSION) writeUint32(bytes, versionOffset(flags), version);
  bytes.set(command, headerBytes(flags));
  return bytes;
}

/** Returns undefined if the bytes are not a command of an embedded state machine. */
export function readFramedCommand(bytes: Uint8Array): FramedCommand | undefined {
  const flags = bytes[0] ?? Infinity;
  if (flags > (HAS_TERM | HAS_VERSION) || bytes.length < headerBytes(flags)) return undefined;
  return {
    onlyInTerm: flags & HAS_TERM ? readFloat64(bytes, 1) : undefined,
    version: flags & HAS_VERSION ? readUint32(bytes, versionOffset(flags)) : FIRST_VERSION,
    command: bytes.subarray(headerBytes(flags)),
  };
}
