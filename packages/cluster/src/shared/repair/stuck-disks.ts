import { stallOf } from '../detection/stall.ts';
import { isQuorum } from '../membership/members.ts';
import type { NodeStatus, PeerStatus } from '../service.ts';

/** A disk that all nodes share may pause for this long without taking them out of service. */
const OUTAGE_MS = 5_000;

export const hasStuckDisk = ({ vitals }: PeerStatus, forMs = OUTAGE_MS): boolean =>
  vitals !== undefined &&
  stallOf(vitals.vitals) === 'disk' &&
  vitals.vitals.flushPendingMs >= forMs;

/** True if the peers' disks keep a connected majority from committing. Their heartbeats go on. */
export function lacksWorkingDisks({ raft, peers }: NodeStatus, forMs = 0): boolean {
  const { voters } = raft.membership;
  const suffice = (some: readonly PeerStatus[]): boolean =>
    isQuorum(
      voters.filter((id) => id === raft.id || some.some(({ nodeId }) => nodeId === id)),
      voters,
    );
  const connected = peers.filter((peer) => peer.connected);
  const working = connected.filter((peer) => !hasStuckDisk(peer, forMs));
  return working.length < connected.length && suffice(connected) && !suffice(working);
}

/** Why no write through this node can succeed, if that is because of a disk. */
export function diskOutageOf(status: NodeStatus): string | undefined {
  if (status.repair?.cause === 'diskFull') return status.repair.message;
  if (!lacksWorkingDisks(status, OUTAGE_MS)) return undefined;
  const stuck = status.peers.filter((peer) => peer.connected && hasStuckDisk(peer));
  const addresses = stuck.map(({ address }) => address).join(', ');
  return `no majority can write: the disk is full or stuck at ${addresses}`;
}
