/*
 * An image is a whole cluster's state in transit, from nodes or directories to a file or to new
 * directories.
 */
import type { LogIndex, NodeId, Term } from '@bellwether/raft';
import type { GroupRecord } from '../groups/service/catalogue.ts';

/** The source of the state: a server, a `Cluster` or a `ClusterHost`. */
export type BackupKind = 'server' | 'cluster' | 'host';

/** A named group, without anything that ties it to the addresses of its members. */
export type SavedGroup = Pick<GroupRecord, 'id' | 'name' | 'nodes' | 'portOffset'>;

export interface Manifest {
  readonly kind: BackupKind;
  readonly clusterId: string;
  /** In ms since 1970. */
  readonly createdMs: number;
  readonly members: readonly NodeId[];
  /** For a server: the lowest client port of its members, to which `portOffset` is added. */
  readonly basePort?: number | undefined;
  /** The highest group id ever assigned. */
  readonly newestGroup: number;
  readonly groups: readonly SavedGroup[];
}

/** The point at which a group's state was taken. */
export interface PartHead {
  /** The log index; for a server, the zxid. */
  readonly index: LogIndex;
  /** The highest term that the group is known to have had. */
  readonly term: Term;
  /** The replicated time: no command in the state is later. */
  readonly timeMs: number;
}

/** The state of one group. Its chunks are read once, before the next part is requested. */
export interface Part extends PartHead {
  /** Null for the default group. */
  readonly group: string | null;
  /** The total size of its chunks, if known in advance. */
  readonly bytes?: number | undefined;
  readonly chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
}

export interface Image {
  readonly manifest: Manifest;
  /** The default group, then the groups of the manifest in its order. */
  readonly parts: AsyncIterable<Part>;
}

export const savedGroupOf = ({ id, name, nodes, portOffset }: SavedGroup): SavedGroup => ({
  id,
  name,
  nodes,
  portOffset,
});

/** A group's name in messages. */
export const groupLabel = (group: string | null): string =>
  group === null ? 'the default group' : `group ${group}`;
