import { realTime } from '@bellwether/basics';
import {
  type Coordinator,
  freeze,
  ReplacementSteps,
  type StoredZnode,
  lastZxid,
} from '@bellwether/coordination';
import { isContainer, ttlOf } from '@bellwether/protocol';
import { ZXIDS_PER_MS } from '../../objects/app-znodes.ts';
import { markRollback } from '../../objects/jobs/rollback-mark.ts';

/** More than another replica can have ordered in the seconds since it was last heard. */
export const UNSEEN_ZXIDS = 1_000_000;

/** Returns a zxid above `zxids` that follows the clock, as those of all later clusters will. */
export function zxidByClock(...zxids: readonly number[]): number {
  return Math.max(realTime.wallMs() * ZXIDS_PER_MS, ...zxids.map((zxid) => zxid + 1));
}

/** The commands that give a new cluster its first state, and the zxid that they result in. */
export interface FirstState {
  readonly commands: readonly Uint8Array[];
  readonly zxid: number;
}

/**
 * Copies the tree of `source`, without its sessions, and starts the zxids from the clock. Fencing
 * tokens are zxids, so they exceed those of every earlier cluster, even one that left no trace.
 */
export function firstStateOf(source: Coordinator, floor = 0): FirstState {
  const zxid = zxidByClock(lastZxid(source) + UNSEEN_ZXIDS, floor);
  const steps = new ReplacementSteps(zxid);
  const commands = [steps.begin()];
  const state = freeze(source);
  for (const znode of state.znodes({} as StoredZnode)) {
    if (!isEphemeral(znode)) steps.add(markRollback(znode));
    commands.push(...steps.pieces());
  }
  state.release();
  steps.end();
  commands.push(...steps.pieces(), steps.commit(zxid));
  return { commands, zxid };
}

function isEphemeral(znode: StoredZnode): boolean {
  const hasOwner = znode.ephemeralOwnerHigh !== 0 || znode.ephemeralOwnerLow !== 0;
  return hasOwner && !isContainer(znode) && ttlOf(znode) === 0;
}
