/* What the two halves of a node say to each other about its groups: items of group 0 in a bundle. */
import { deserialize, serialize } from 'node:v8';
import type { GroupId } from '@bellwether/storage';
import type { ConsensusOptions } from '../consensus-options.ts';
import type { Member } from '../membership/members.ts';
import type { ByteWriter } from '../wire/bytes.ts';

/** Whether leaders are moved to even out the load, or stay where they are. */
export type Placement = 'spread' | 'manual';

/** In what a group differs from its node. */
export type GroupSettings = Pick<
  ConsensusOptions,
  'members' | 'start' | 'incarnation' | 'retention' | 'stateMachineVersion'
> & {
  /**
   * Decides what an empty log means. created: the group is younger than this process, so this node
   * has promised nothing. founded: the group has had a leader. Unknown when absent.
   */
  readonly age?: 'created' | 'founded' | undefined;
};

/** Who the members of a group are to be. `version` counts the group's moves. */
export interface Place {
  readonly members: readonly Member[];
  readonly version: number;
}

/** From the service. A group is closed by its own message `stop`. */
export type Order =
  | { readonly type: 'open'; readonly group: GroupId; readonly settings: GroupSettings }
  | { readonly type: 'place'; readonly group: GroupId; readonly place: Place }
  /** The data of all other groups up to `newest` is erased. */
  | { readonly type: 'keep'; readonly groups: readonly GroupId[]; readonly newest: GroupId }
  | { readonly type: 'placement'; readonly placement: Placement }
  /** The node is about to stop: others are to lead. */
  | { readonly type: 'leave' };

/** From the consensus. */
export type Outcome =
  /** This node leads the group, whose members are those of that version. */
  | { readonly type: 'placed'; readonly group: GroupId; readonly version: number }
  /** This node leads the group, and its first entry is committed. */
  | { readonly type: 'founded'; readonly group: GroupId }
  | { readonly type: 'left' };

export function writeWord(writer: ByteWriter, word: Order | Outcome): void {
  writer.raw(serialize(word));
}

export const readOrder = (body: Uint8Array): Order => deserialize(body) as Order;
export const readOutcome = (body: Uint8Array): Outcome => deserialize(body) as Outcome;
