import type { HeartbeatResponse } from '../messages.ts';
import type { RaftState } from '../raft-state.ts';
import { confirmRounds } from '../read-index.ts';
import { isSendable } from '../replication.ts';

/**
 * A member confirms that this node led when the round was sent. Since it is reachable, a probe is
 * resent, an assumed match is probed, and a lagging member gets a message whose response reveals
 * any loss.
 */
export function handleHeartbeatResponse(state: RaftState, message: HeartbeatResponse): void {
  if (!state.isLeader || message.round > state.reads.lastRound) return;
  const peer = state.tracker.get(message.from);
  if (peer === undefined) return;
  peer.heardTick = state.ticks;
  peer.leaseEndMs = Math.max(peer.leaseEndMs, message.leaseEndMs ?? -Infinity);
  peer.probeSent = false;
  if (peer.isUncertain) peer.probeAgain();
  if (peer.state === 'replicate' && peer.match < state.log.lastIndex) peer.mustSend = true;
  if (isSendable(state, peer)) state.appendsDue = true;
  if (message.round <= peer.ackedRound) return;
  peer.ackedRound = message.round;
  confirmRounds(state);
}
