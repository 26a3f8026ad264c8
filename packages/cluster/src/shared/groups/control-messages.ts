/* Control messages about groups between a node's service and consensus: group 0 in a bundle. */
import { deserialize, serialize } from 'node:v8';
import type { GroupId } from '@bellwether/storage';
import type { ConsensusOptions } from '../consensus-options.ts';
import type { PlacedGroup } from '../membership/group-quorums.ts';
import type { Member } from '../membership/members.ts';
import type { ByteWriter } from '../wire/bytes.ts';

/** The settings that a group does not share with its node. */
export type GroupSettings = Pick<
  ConsensusOptions,
  | 'members'
  | 'start'
  | 'incarnation'
  | 'retention'
  | 'stateMachineVersion'
  | 'isDurable'
  | 'leaseReads'
  | 'promotionChecks'
> & {
  /**
   * Decides what an empty log means. 'created': the group is younger than this process, so this
   * node has made no promises. 'founded': the group has had a leader. Unknown if absent.
   */
  readonly age?: 'created' | 'founded' | undefined;
};

/** A group's target members. `version` counts the group's moves. */
export interface Place {
  readonly members: readonly Member[];
  readonly version: number;
  /** The version of the cluster's members from which `members` is derived. */
  readonly membersVersion?: number | undefined;
  /**
   * If present, only those of `members` that open the group take part in it, and up to this many
   * keep their votes when they stop.
   */
  readonly votersKept?: number | undefined;
}

/** From the service. A group is closed by its own `stop` message. */
export type GroupControl =
  | { readonly type: 'open'; readonly group: GroupId; readonly settings: GroupSettings }
  | { readonly type: 'place'; readonly group: GroupId; readonly place: Place }
  /** Erases the data of all other groups with ids up to `newest`. */
  | { readonly type: 'keep'; readonly groups: readonly GroupId[]; readonly newest: GroupId }
  /** The groups that the automatic removal of a dead voter must consider. */
  | { readonly type: 'pinned'; readonly groups: readonly PlacedGroup[] }
  /** The groups that the catalogue puts on this node. */
  | { readonly type: 'assigned'; readonly groups: readonly GroupId[] }
  /** The node is about to stop, and must hand over its leaderships. */
  | { readonly type: 'leave' };

/** From the consensus. */
export type Outcome =
  /** This node leads the group, and its members have reached that version. */
  | { readonly type: 'placed'; readonly group: GroupId; readonly version: number }
  /** This node leads the group, and its first entry is committed. */
  | { readonly type: 'founded'; readonly group: GroupId }
  | { readonly type: 'left' };

export function writeControl(writer: ByteWriter, word: GroupControl | Outcome): void {
  writer.raw(serialize(word));
}

export const readGroupControl = (body: Uint8Array): GroupControl =>
  deserialize(body) as GroupControl;
export const readOutcome = (body: Uint8Array): Outcome => deserialize(body) as Outcome;
