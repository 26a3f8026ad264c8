import type { KnownOptions } from '@bellwether/basics';
import { OpCode } from '@bellwether/protocol';
import type { Operation } from '../session/request.ts';
import { type DataAndStat } from './results.ts';
import { readData } from './catalogue.ts';

/**
 * A membership change, given either as joining and leaving servers or as a complete new list.
 *
 * class ReconfigRequest { ustring joiningServers; ustring leavingServers; ustring newMembers;
 *     long curConfigId; }
 */
export interface ReconfigChange {
  /** Comma-separated servers to add, such as `server.4=host:2888:3888:participant;2181`. */
  readonly joining?: string;
  /** Comma-separated ids of the servers to remove. */
  readonly leaving?: string;
  /** The complete new membership, instead of `joining` and `leaving`. */
  readonly members?: string;
  /** The expected configuration version (hexadecimal in the configuration); -1 matches any. */
  readonly fromConfig?: number;
}
export const RECONFIG_CHANGE: KnownOptions<ReconfigChange> = {
  joining: 'text',
  leaving: 'text',
  members: 'text',
  fromConfig: 'whole',
};

/** The reply contains the new configuration. */
export const reconfigOperation: Operation<ReconfigChange, DataAndStat> = {
  name: 'reconfig',
  opCode: OpCode.reconfig,
  kind: 'write',
  write(writer, { joining, leaving, members, fromConfig = -1 }) {
    writer.writeString(joining ?? null);
    writer.writeString(leaving ?? null);
    writer.writeString(members ?? null);
    writer.writeLong(fromConfig);
  },
  read: readData,
};
