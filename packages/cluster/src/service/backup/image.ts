/*
 * An image is a whole cluster's state in transit, from nodes or directories to a file or to new
 * directories.
 */
import type { LogIndex, NodeId, Term } from '@bellwether/raft';
import type { GroupRecord } from '../groups/catalogue.ts';

/** The source of the state: a server, a `Cluster`, a `ClusterHost`, or an application's groups. */
export type BackupKind = 'server' | 'cluster' | 'host' | 'app';

/** A named group, without anything that ties it to the addresses of its members. */
export type SavedGroup = Pick<GroupRecord, 'id' | 'name' | 'nodes' | 'portOffset' | 'kind'>;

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
  /** The tag of the cluster's history. Absent if it has no identity, and in older releases. */
  readonly history?: string | undefined;
  /** Absent unless groups were left out because they could not be read. */
  readonly missing?: readonly MissingGroup[] | undefined;
}

/** A group that a backup lacks. */
export interface MissingGroup {
  readonly name: string;
  readonly reason: string;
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

export const savedGroupOf = ({ id, name, nodes, portOffset, kind }: SavedGroup): SavedGroup => ({
  id,
  name,
  nodes,
  portOffset,
  ...(kind && { kind }),
});

/** Undefined for the default group, and for the groups of a server or a host. */
export const kindOfGroup = ({ groups }: Manifest, group: string | null): SavedGroup['kind'] =>
  groups.find(({ name }) => name === group)?.kind;

/** A group's name in messages. */
export const groupLabel = (group: string | null): string =>
  group === null ? 'the default group' : `group ${group}`;

const MISSING_NAMED_MAX = 10;

/** Names the groups that a backup lacks, with the reason for the first. */
export function missingText([first, ...others]: readonly MissingGroup[]): string {
  const names = others.slice(0, MISSING_NAMED_MAX).map(({ name }) => name);
  const more = others.length > names.length ? ` and ${others.length - names.length} more` : '';
  const also = names.length === 0 ? '' : ` (nor can ${names.join(', ')}${more})`;
  return `group ${first?.name} cannot be backed up${also}: ${first?.reason}`;
}
