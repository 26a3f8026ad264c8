import type { NodeStatus } from '@bellwether/cluster';
import type { Vitals } from '@bellwether/cluster/internal';
import { leaderIdAmong, serverIdOf } from '../../common/server-id.ts';
import { textTable } from '../../common/text/text-table.ts';

/** The vitals that a node reported. */
interface NodeHealth extends Vitals {
  readonly node: number;
  /** The age of the report; 0 for the queried node. */
  readonly vitalsAgeMs: number;
}

/** The content of the four-letter word `hlth` and the admin command `health`. */
export interface HealthJson {
  readonly node: number;
  /** Without a leader: 0, or -1 if a server has the id 0. */
  readonly leader: number;
  /**
   * On a follower: the time since the leader was heard, and the time after which it is suspected.
   */
  readonly leaderSilenceMs: number | null;
  readonly leaderSilenceBoundMs: number | null;
  /** The peers connected in plaintext; null when this node has no TLS. */
  readonly peersInClear: readonly number[] | null;
  /** Every node that has reported, sorted by id. */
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

/**
 * Formats the report as a table. In `flush` and `service`, the age of pending work follows a plus
 * sign.
 */
export function healthLines(status: NodeStatus, certificateDaysLeft?: number): readonly string[] {
  const { leaderSilenceMs, leaderSilenceBoundMs, peersInClear, nodes } = healthJson(status);
  const silence = `leader silent for ${leaderSilenceMs} ms, suspected after ${leaderSilenceBoundMs} ms`;
  return [
    ...(leaderSilenceMs === null ? [] : [silence]),
    ...(peersInClear === null ? [] : [`plaintext peers: ${peersInClear.join(', ') || 'none'}`]),
    ...(certificateDaysLeft === undefined
      ? []
      : [`the first certificate expires in ${certificateDaysLeft} days`]),
    ...textTable([[...HEADINGS, 'age ms'], ...nodes.map(cellsOf)]),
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
