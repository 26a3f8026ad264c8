import type { NodeStatus } from '../../shared/service.ts';
import type { ConsensusDriver } from './driver.ts';

/** Builds the node's status report, for its service, metrics and operators. */
export function statusOf(driver: ConsensusDriver): NodeStatus {
  const { flushes, msTotal, msMax } = driver.persister.statistics;
  const { membership } = driver;
  const { mayDial, excludedBy } = driver.history;
  const { members = [], leaving = [] } = membership.members ?? {};
  const moved = [...members, ...leaving].filter((it) => !mayDial(it)).map(({ id }) => id);
  const peers = [...new Set(membership.peers.map(({ id }) => id))].flatMap((id) => {
    const addresses = membership.peers.filter((peer) => peer.id === id);
    return addresses.find(mayDial) ?? addresses.slice(0, 1);
  });
  const raft = driver.core.status();
  const running = driver.repairs.status;
  return {
    members: membership.members,
    isMember: membership.isMember && excludedBy === undefined,
    ...(excludedBy !== undefined && { excludedBy }),
    ...(moved.length > 0 && { moved }),
    raft,
    leadership: driver.leadership,
    peers: peers.map(({ id, host, port }) => ({
      nodeId: id,
      address: `${host}:${port}`,
      connected: driver.transport.isConnected(id),
      vitals: driver.health.vitalsOf(id),
      silentMs: driver.health.silentMsOf(id),
      link: driver.transport.linkTo?.(id),
      ...(membership.addressFaultOf(id) && { addressFault: membership.addressFaultOf(id) }),
      ...(driver.witness.peers.get(id) && { witness: driver.witness.peers.get(id) }),
    })),
    ...(driver.witness.isConfigured && { witness: driver.takeovers.status }),
    peersInClear: driver.transport.peersInClear?.(),
    history: driver.history.status(peers.map(({ id }) => id)),
    // A full disk holds up any other repair.
    repair: running?.cause === 'diskFull' ? running : (driver.history.repair ?? running),
    repairs: driver.repairs.counts,
    logBytes: driver.log.logBytes,
    flushes,
    flushMsMean: flushes === 0 ? 0 : msTotal / flushes,
    flushMsMax: msMax,
    elections: driver.elections,
    vitals: driver.health.vitals,
    timeMs: driver.health.timeMs,
    leaderSilence: driver.health.leaderSilence,
    ...(driver.work.report && { work: driver.work.report(raft) }),
  };
}
