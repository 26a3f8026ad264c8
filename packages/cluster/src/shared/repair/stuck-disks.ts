import type { NodeId } from '@bellwether/raft';
import { stallOf } from '../detection/stall.ts';
import type { PeerVitals, Vitals } from '../detection/vitals.ts';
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

/** True if a node's disk has hung for long, and the other voters commit without it. */
export function isLeftBehind(
  own: Pick<Vitals, 'flushPendingMs'>,
  voters: readonly NodeId[],
  vitalsOf: (peer: NodeId) => PeerVitals | undefined,
): boolean {
  if (own.flushPendingMs < OUTAGE_MS) return false;
  const works = (voter: NodeId): boolean => {
    const peer = vitalsOf(voter);
    return peer !== undefined && peer.ageMs < OUTAGE_MS / 2 && stallOf(peer.vitals) !== 'disk';
  };
  return isQuorum(voters.filter(works), voters);
}

/** Why this node falls behind, if that is because of its own disk. */
export function ownDiskOutageOf({ repair, peers, vitals, raft }: NodeStatus): string | undefined {
  if (repair?.cause === 'diskFull') return repair.message;
  const vitalsOf = (id: NodeId) => peers.find(({ nodeId }) => nodeId === id)?.vitals;
  if (!isLeftBehind(vitals, raft.membership.voters, vitalsOf)) return undefined;
  return `the disk hangs: a write has been waiting for more than ${OUTAGE_MS / 1000} s`;
}

/** Why no write through this node can succeed, if that is because of a disk. */
export function diskOutageOf(status: NodeStatus): string | undefined {
  const own = ownDiskOutageOf(status);
  if (own !== undefined || !lacksWorkingDisks(status, OUTAGE_MS)) return own;
  const stuck = status.peers.filter((peer) => peer.connected && hasStuckDisk(peer));
  const addresses = stuck.map(({ address }) => address).join(', ');
  return `no majority can write: the disk is full or stuck at ${addresses}`;
}
