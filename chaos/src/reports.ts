/*
 * Checks that the reports show a fault. Overlapping faults heal and hide each other, so this one
 * strikes a healthy cluster alone. It lasts until it is reported, however busy the machine is.
 */
import type { RandomSource } from '@bellwether/simulator';
import { LIVENESS_MS } from './limits.ts';
import { describeHealth, inEachGroup, problemsIn, waitFor } from './liveness.ts';
import type { FaultName } from './nemesis/fault-names.ts';
import type { Nemesis } from './nemesis/nemesis.ts';
import { drawStrike } from './nemesis/schedule.ts';
import type { ChaosCluster, Problem } from './nodes/chaos-cluster.ts';
import type { ChaosNode } from './nodes/chaos-node.ts';

/** The faults that certainly stop a node from serving, each with the code of its problem. */
const CODES: Readonly<Partial<Record<FaultName, string>>> = {
  kill: 'nodeSilent',
  pause: 'nodeSilent',
  isolate: 'nodeSilent',
  pauseConsensus: 'nodeUnresponsive',
  serviceBusy: 'nodeUnresponsive',
  nameLost: 'nodeStarting',
};

/**
 * Injects one of `faults` and heals it. `health` must name it, and then find no problem.
 *
 * @returns a description of the wrong report, or undefined
 */
export async function checkReports(
  cluster: ChaosCluster,
  nemesis: Nemesis,
  faults: readonly FaultName[],
  random: RandomSource,
): Promise<string | undefined> {
  const certain = faults.filter((fault) => fault in CODES);
  if (certain.length === 0) return undefined;
  const strike = { ...drawStrike(random, certain, cluster.network.hosts, 0), durationMs: Infinity };
  const { fault } = strike;
  const during = await nemesis.inject(strike, (node) => awaitReport(cluster, node, fault));
  if (during !== undefined) return `during ${fault}: ${during}`;
  const after = await waitFor(performance.now() + LIVENESS_MS, () => problemsIn(cluster));
  return after && `after ${fault}: ${after}`;
}

/** The node must give up its roles. From then on, no answer of `health` may be "well". */
async function awaitReport(
  cluster: ChaosCluster,
  node: ChaosNode,
  fault: FaultName,
): Promise<string | undefined> {
  const untilMs = performance.now() + LIVENESS_MS;
  const roles = await waitFor(untilMs, () =>
    inEachGroup(cluster, (_nodes, port) => rolesOf(node, port, fault)),
  );
  if (roles !== undefined) return roles;
  for (;;) {
    const health = await cluster.health();
    const isWell = health.status === 'well';
    const isNamed = health.problems.some((it) => names(it, node, CODES[fault]));
    if (isNamed && !isWell) return undefined;
    if (isWell || performance.now() > untilMs) {
      return `expected ${CODES[fault]} of node ${node.id}, but ${describeHealth(health)}`;
    }
  }
}

/**
 * A flipped bit of the round may be found only now, and its repair may cost the quorum. The problem
 * of that outage then takes the place of `nodeSilent`.
 */
function names(problem: Problem, { id }: ChaosNode, code: string | undefined): boolean {
  if (problem.code === code) return problem.node === id;
  return code === 'nodeSilent' && problem.silent?.some(({ node }) => node === id) === true;
}

async function rolesOf(node: ChaosNode, port: number, fault: FaultName): Promise<string[]> {
  const answer = await node.fourLetterWord('srvr', port);
  // Its service runs, so a timeout does not show that it has noticed the fault.
  if (answer === undefined && fault === 'pauseConsensus')
    return [`node ${node.id} does not answer`];
  const mode = /^Mode: (\w+)/m.exec(answer ?? '')?.[1];
  return mode === undefined ? [] : [`node ${node.id} still calls itself ${mode}`];
}
