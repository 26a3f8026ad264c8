import type { NodeStatus } from '@bellwether/cluster';
import type { Vitals } from '@bellwether/cluster/internal';
import { leaderIdAmong, serverIdOf } from '../../common/server-id.ts';
import { textTable } from '../../common/text/text-table.ts';

/** A node as it said of itself. Times in ms. */
interface NodeHealth extends Vitals {
  readonly node: number;
  /** How long ago it said so; 0 for the node that is asked. */
  readonly vitalsAgeMs: number;
}

/** What the word `hlth` and the admin command `health` tell. */
export interface HealthJson {
  readonly node: number;
  /** When there is none: 0, or -1 where a server has that number. */
  readonly leader: number;
  /** How long the leader of a follower has been silent, and how long it may be. */
  readonly leaderSilenceMs: number | null;
  readonly leaderSilenceBoundMs: number | null;
  /** The nodes with which this one speaks without TLS; null when it has no TLS itself. */
  readonly peersInClear: readonly number[] | null;
  /** Every node that has said something, in order of their numbers. */
  readonly nodes: readonly NodeHealth[];
}

export function healthJson(status: NodeStatus): HealthJson {
  const { raft, leadership, peers, vitals, leaderSilence, peersInClear } = status;
  const own: NodeHealth = { node: serverIdOf(raft.id), vitalsAgeMs: 0, ...vitals };
  const others = peers.flatMap((peer): NodeHealth[] => {
    if (peer.vitals === undefined) return [];
    const { ageMs } = peer.vitals;
    const node = serverIdOf(peer.nodeId);
    return [{ node, vitalsAgeMs: Math.round(ageMs), ...peer.vitals.vitals }];
  });
  const all = [raft.id, ...peers.map(({ nodeId }) => nodeId)];
  return {
    node: own.node,
    leader: leaderIdAmong(all, leadership.leaderId),
    leaderSilenceMs: rounded(leaderSilence?.silenceMs),
    leaderSilenceBoundMs: rounded(leaderSilence?.boundMs),
    peersInClear: peersInClear?.map(serverIdOf).sort((a, b) => a - b) ?? null,
    nodes: [own, ...others].sort((a, b) => a.node - b.node),
  };
}

const HEADINGS = ['node', 'role', 'term', 'commit', 'load B', 'loop ms', 'flush ms', 'service ms'];

/** The same as a table; in `flush` and `service`, what is still owed stands behind a plus. */
export function healthLines(status: NodeStatus, certificateDaysLeft?: number): readonly string[] {
  const { leaderSilenceMs, leaderSilenceBoundMs, peersInClear, nodes } = healthJson(status);
  const silence = `leader silent for ${leaderSilenceMs} ms, suspected after ${leaderSilenceBoundMs} ms`;
  return [
    ...(leaderSilenceMs === null ? [] : [silence]),
    ...(peersInClear === null ? [] : [`peers in clear: ${peersInClear.join(', ') || 'none'}`]),
    ...(certificateDaysLeft === undefined
      ? []
      : [`the first certificate ends in ${certificateDaysLeft} days`]),
    ...textTable([[...HEADINGS, 'said ms ago'], ...nodes.map(cellsOf)]),
  ];
}

function cellsOf(health: NodeHealth): readonly string[] {
  const { node, role, term, commit, loadBytes, loopDelayMs, vitalsAgeMs } = health;
  return [
    ...[node, role, term, commit, loadBytes, loopDelayMs].map(String),
    owed(health.flushAgeMs, health.flushPendingMs),
    owed(health.serviceAgeMs, health.servicePendingMs),
    String(vitalsAgeMs),
  ];
}

const owed = (ageMs: number, pendingMs: number): string =>
  pendingMs === 0 ? String(ageMs) : `${ageMs} +${pendingMs}`;

const rounded = (ms: number | undefined): number | null =>
  ms === undefined ? null : Math.round(ms);
