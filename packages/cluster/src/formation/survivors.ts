import type { NodeStatus } from '../service.ts';
import { discoveryAddress, type Announcement } from './announcement.ts';
import type { PeerTable } from './peer-table.ts';

/* The choices of a replica without a disk whose cluster has lost its majority. */

/** True if no other survivor has a more recent state, or is already restarting the cluster. */
export function isBestSurvivor(own: Announcement, heard: readonly Announcement[]): boolean {
  const clusterId = own.cluster!.id;
  return !heard.some((other) => {
    if (other.cluster?.replaces.includes(clusterId) === true) return true;
    if (other.cluster?.id !== clusterId) return false;
    return !other.isLeaving && (other.appliedIndex - own.appliedIndex || own.id - other.id) > 0;
  });
}

/** True unless a voter that is only cut off may still need this node's vote. */
export function isDispensable({ raft, members }: NodeStatus, table: PeerTable): boolean {
  const voters = [...raft.membership.voters, ...raft.membership.votersOutgoing];
  if (members === undefined || !voters.includes(raft.id)) return true;
  return [...members.members, ...members.leaving].every((member) => {
    if (member.id === raft.id || !voters.includes(member.id)) return true;
    const sighting = table.at(discoveryAddress(member));
    return sighting?.outcome !== 'silent' || !sighting.isListed;
  });
}
