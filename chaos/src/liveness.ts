import { setTimeout as sleep } from 'node:timers/promises';
import type { Checker } from './checker.ts';
import type { ClientPool } from './clients/client-pool.ts';
import type { Paths } from './clients/paths.ts';
import { LIVENESS_MS, POLL_MS } from './limits.ts';
import type { ChaosCluster, Health } from './nodes/chaos-cluster.ts';
import type { ChaosNode } from './nodes/chaos-node.ts';
import { restoreMembers } from './nodes/members.ts';

/** The inputs of the liveness check, which runs after all faults have ended. */
export interface LivenessContext {
  readonly cluster: ChaosCluster;
  readonly clients: ClientPool;
  readonly checker: Checker;
  /** The client port of the group under test. */
  readonly port: number;
  readonly paths: Paths;
}

/**
 * Checks that within LIVENESS_MS all nodes are serving members, every client is answered, abandoned
 * sessions expire, all trees are equal, rotated logs are reopened, and `health` finds no problem.
 *
 * @returns a description of what is stuck, or undefined
 */
export async function checkLiveness(context: LivenessContext): Promise<string | undefined> {
  const { cluster, clients, checker, port, paths } = context;
  const untilMs = performance.now() + LIVENESS_MS;
  for (const node of cluster.nodes) {
    if (node.isPaused) node.signal('SIGCONT');
    node.start();
  }
  const stuck =
    (await restoreMembers(cluster, untilMs)) ??
    (await waitFor(untilMs, async () => {
      // A node whose disk failed may exit only now.
      cluster.nodes.forEach((node) => node.start());
      return inEachGroup(cluster, silentIn);
    })) ??
    (await waitFor(untilMs, () => Promise.resolve(clients.finish())));
  if (stuck !== undefined) return `${stuck}\n${await describe(cluster)}`;
  await clients.end();
  const left =
    (await checker.settle(cluster.nodes, port, paths, untilMs)) ??
    (await waitFor(untilMs, () => inEachGroup(cluster, differencesIn))) ??
    (await waitFor(untilMs, () => Promise.resolve(staleLogsIn(cluster)))) ??
    (await waitFor(untilMs, () => problemsIn(cluster)));
  return left === undefined ? undefined : `${left}\n${await describe(cluster)}`;
}

/** Polls until there are no problems. On timeout, returns those that remain. */
export async function waitFor(
  untilMs: number,
  findProblems: () => Promise<readonly string[]>,
): Promise<string | undefined> {
  for (;;) {
    const found = await findProblems();
    if (found.length === 0) return undefined;
    if (performance.now() > untilMs) return found.join('\n');
    await sleep(POLL_MS);
  }
}

export async function inEachGroup(
  { nodes, ports }: Pick<ChaosCluster, 'nodes' | 'ports'>,
  check: (nodes: readonly ChaosNode[], port: number) => Promise<readonly string[]>,
): Promise<readonly string[]> {
  const found = await Promise.all(ports.map((port) => check(nodes, port)));
  return found.flatMap((texts, at) => texts.map((text) => `port ${ports[at]}: ${text}`));
}

export async function silentIn(
  nodes: readonly ChaosNode[],
  port: number,
): Promise<readonly string[]> {
  const modes = await Promise.all(nodes.map((node) => node.mode(port)));
  const silent = nodes.filter((_node, i) => modes[i] === undefined);
  return silent.map(({ id }) => `node ${id} is not serving`);
}

/** Reports trees that differ although writes have stopped. */
export async function differencesIn(
  nodes: readonly ChaosNode[],
  port: number,
): Promise<readonly string[]> {
  const digests = await Promise.all(nodes.map((node) => node.treeDigest(port)));
  const texts = digests.map((digest) => `${digest?.digest} at ${digest?.zxid}`);
  if (new Set(texts).size === 1 && digests[0] !== undefined) return [];
  return [`the trees differ: ${texts.join(', ')}`];
}

/**
 * Empty if `bellwether health` calls the cluster healthy, or names only relayed links. A healed link
 * stays relayed for up to 80 s, and each lag of a busy machine restarts that wait.
 */
export async function problemsIn(cluster: ChaosCluster): Promise<readonly string[]> {
  const health = await cluster.health();
  const { status, problems } = health;
  const isHealed =
    problems.every(({ code }) => code === 'linkRelayed') &&
    status === (problems.length === 0 ? 'well' : 'impaired');
  return isHealed ? [] : [describeHealth(health)];
}

export const describeHealth = ({ status, problems }: Health): string =>
  `health says "${status}", with the problems ${JSON.stringify(problems)}`;

function staleLogsIn({ nodes }: ChaosCluster): readonly string[] {
  const stale = nodes.filter(({ hasReopenedLog }) => !hasReopenedLog);
  return stale.map(({ id }) => `node ${id} has not reopened its log`);
}

/** Collects each node's health report. */
async function describe(cluster: ChaosCluster): Promise<string> {
  const texts = await inEachGroup(cluster, (nodes, port) =>
    Promise.all(
      nodes.map(async (node) => {
        const state = node.isRunning
          ? `is ${(await node.mode(port)) ?? 'not serving'}`
          : 'has no process';
        return `node ${node.id} ${state}\n${(await node.fourLetterWord('hlth', port)) ?? ''}`;
      }),
    ),
  );
  return texts.join('\n');
}
