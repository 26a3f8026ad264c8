import { nameOf, type Server } from '../ask-word.ts';
import type { ServerAnswer } from '../server-answer.ts';
import { expiryNotes } from './expiries.ts';
import { foundNodes } from './found-nodes.ts';
import { type Link, linksInClear } from './links-in-clear.ts';
import { nodeHealth, type NodeHealth } from './node-health.ts';
import {
  layoutAmong,
  leaderAmong,
  type Observation,
  observe,
  witnessAmong,
} from './observation.ts';
import { type Problem, problemsOf } from './problems.ts';
import { ALIVE, type Quorum, quorumOf } from './quorum.ts';
import { zonesReport, type ZonesReport } from './zones-report.ts';

export interface LeaderHealth {
  /** null where nobody says. */
  readonly node: number | null;
  /** Where clients reach it; null where nobody says. */
  readonly clients: string | null;
  /** By its own clock, ms since 1970; null where it does not say. */
  readonly sinceMs: number | null;
}

/** How a whole cluster is: what `bellwether health` shows. */
export interface ClusterHealth extends Quorum {
  /** impaired: requests are answered, but somebody should look after it. down: nothing can be written. */
  readonly status: 'well' | 'impaired' | 'down';
  readonly leader: LeaderHealth | null;
  /** In order of their ids. */
  readonly nodes: readonly NodeHealth[];
  /** Connections between nodes that are without TLS; null when no node has TLS. */
  readonly linksInClear: readonly Link[] | null;
  /** null when no member has a zone. */
  readonly placement: ZonesReport | null;
  /** Certificates and revocation lists that expire soon and are not problems; absent when none. */
  readonly expiring?: readonly string[];
  /** The gravest first. */
  readonly problems: readonly Problem[];
}

/**
 * Asks a cluster how it is.
 *
 * @param servers one of them is enough where it knows the others
 * @param timeoutMs of all of it
 */
export async function clusterHealth(
  servers: readonly Server[],
  timeoutMs: number,
): Promise<ClusterHealth> {
  return await healthIn(await observe(servers, timeoutMs));
}

/** What follows from the answers of the servers. */
export async function healthIn(observation: Observation): Promise<ClusterHealth> {
  const { answers } = observation;
  const found = await foundNodes(observation);
  const nodes = found.map((node) => ({ ...node, health: nodeHealth(node, answers) }));
  const all = nodes.map(({ health }) => health);
  const isServing = all.some(({ state }) => state === 'serving');
  const quorum = quorumOf(all, isServing ? 'led' : 'electing');
  const problems = problemsOf(nodes, quorum);
  const status = isServing ? (problems.length > 0 ? 'impaired' : 'well') : 'down';
  const leader = isServing ? leaderOf(all, answers) : null;
  const inClear = linksInClear(answers);
  const layout = layoutAmong(answers);
  const away = all.flatMap(({ node, state }) => (ALIVE.has(state) ? [] : (node ?? [])));
  const placement = layout ? zonesReport(layout, { away, leader: leader?.node ?? null }) : null;
  const expiring = expiryNotes(answers);
  const tls = { linksInClear: inClear, ...(expiring.length > 0 && { expiring }) };
  return { status, leader, ...quorum, nodes: all, ...tls, placement, problems };
}

function leaderOf(nodes: readonly NodeHealth[], answers: readonly ServerAnswer[]): LeaderHealth {
  const answer = leaderAmong(answers);
  // Where it can't be asked itself, those who follow it know who it is.
  const node = answer === undefined ? witnessAmong(answers)?.view?.leader : answer.id;
  const clients = answer === undefined ? undefined : nameOf(answer.server);
  const found = nodes.find((one) => one.clients === clients || one.node === node);
  return {
    node: node ?? found?.node ?? null,
    clients: clients ?? found?.clients ?? null,
    sinceMs: answer?.leadingSinceMs ?? null,
  };
}

/** Why nothing can be done with a cluster, and what to do about it. */
export function whyDown({ problems }: ClusterHealth): string {
  return problems.map(({ what, advice }) => `${what}: ${advice}`).join('\n');
}
