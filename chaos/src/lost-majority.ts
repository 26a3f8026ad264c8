/* A cluster's final test: it permanently loses a majority, and `bellwether recover` rebuilds it. */
import { Client, isClientError } from '@bellwether/client';
import type { RandomSource } from '@bellwether/simulator';
import type { Checker } from './checker.ts';
import { LIVENESS_MS } from './limits.ts';
import { differencesIn, inEachGroup, silentIn, waitFor } from './liveness.ts';
import type { ChaosCluster } from './nodes/chaos-cluster.ts';
import type { ChaosNode } from './nodes/chaos-node.ts';
import type { Failure } from './round.ts';

const ROOT = '/before-recovery';
const WRITES_MIN = 20;
const WRITES_MAX = 80;
const ATTEMPTS_MAX = 3;

interface RecoveryReport {
  readonly groups: readonly { readonly isComplete: boolean }[];
}

/** Creates numbered znodes in one group, one after the other, until its nodes are gone. */
class Writer {
  readonly port: number;
  /** The writes that a survivor is known to have. */
  seen = 0;
  #sent = 0;
  #zxid = 0;
  readonly #client: Client;

  constructor(cluster: ChaosCluster, port: number) {
    this.port = port;
    this.#client = new Client(cluster.serversAt(port), { requestTimeoutMs: LIVENESS_MS });
  }

  async begin(count: number, survivor: ChaosNode): Promise<void> {
    await create(this.#client, ROOT);
    await create(this.#client, `${ROOT}-session`, 'ephemeral');
    while (this.#sent < count) await this.#write();
    this.seen = (await read(survivor.addressAt(this.port))).numbers.length;
    void (async () => {
      for (;;) await this.#write();
    })().catch(() => undefined);
  }

  close(): Promise<void> {
    return this.#client.close();
  }

  /** Returns the problems found in the recovered group. */
  async judge(servers: string): Promise<readonly string[]> {
    const { numbers, hasSession, zxid } = await read(servers, 'andWrite');
    const isPrefix = numbers.every((number, at) => number === at) && numbers.length <= this.#sent;
    return [
      ...(isPrefix ? [] : [`the writes are not a prefix of those sent: ${numbers.join()}`]),
      ...(numbers.length >= this.seen ? [] : [`${numbers.length} of ${this.seen} writes are left`]),
      ...(zxid > this.#zxid ? [] : [`zxid ${zxid} is not above ${this.#zxid}`]),
      ...(hasSession ? ['an ephemeral has outlived the recovery'] : []),
    ].map((text) => `port ${this.port}: ${text}`);
  }

  async #write(): Promise<void> {
    this.#zxid = await create(this.#client, `${ROOT}/${this.#sent++}`);
  }
}

/**
 * Returns the zxid of the creation. Even between faults, a slow flush can make the client change
 * its server, which leaves the outcome of a write unknown.
 */
async function create(client: Client, path: string, kind?: 'ephemeral'): Promise<number> {
  for (let attempt = 1; ; attempt++) {
    try {
      return (await client.create(path, '', kind && { kind })).stat.czxid;
    } catch (error) {
      if (attempt > 1 && isClientError(error, 'nodeExists')) {
        return (await client.getData(path)).stat.czxid;
      }
      if (attempt === ATTEMPTS_MAX || !isClientError(error, 'connectionLoss')) throw error;
    }
  }
}

async function read(servers: string, then?: 'andWrite') {
  const client = new Client(servers, { requestTimeoutMs: LIVENESS_MS });
  try {
    await client.sync();
    const { children } = await client.getChildren(ROOT);
    const hasSession = (await client.getChildren('/')).children.includes(
      `${ROOT.slice(1)}-session`,
    );
    const zxid = then === undefined ? 0 : await create(client, '/after-recovery');
    return { numbers: children.map(Number).sort((a, b) => a - b), hasSession, zxid };
  } finally {
    await client.close();
  }
}

/**
 * All nodes are killed during writes, and a minority keeps its disks. One more comes back later
 * with its old data, and must be refused.
 */
export async function loseMajority(
  cluster: ChaosCluster,
  checker: Checker,
  random: RandomSource,
): Promise<readonly Failure[]> {
  const [returning, ...others] = random.shuffled(cluster.nodes) as [ChaosNode, ...ChaosNode[]];
  const survivors = others.slice(0, Math.floor(others.length / 2));
  const wiped = others.slice(survivors.length);
  const writers = cluster.ports.map((port) => new Writer(cluster, port));
  const count = random.range(WRITES_MIN, WRITES_MAX);
  await Promise.all(writers.map((writer) => writer.begin(count, survivors[0] as ChaosNode)));
  await cluster.killAll();
  for (const writer of writers) void writer.close();
  for (const node of cluster.nodes) reset(cluster, node, wiped.includes(node) ? 'wiped' : 'kept');

  const [from, to] = [survivors, wiped].map((nodes) => nodes.map((node) => node.dataDirectory));
  const args = ['recover', ...from!, '--in-place', '--to', ...to!, '--yes', '--json'];
  const { code, output } = await cluster.command(...args);
  if (code !== 0) return [{ kind: 'stuck', what: `recover: ${output}` }];
  const { groups } = JSON.parse(output) as RecoveryReport;
  const isHonest = groups.length === writers.length && !groups.some((it) => it.isComplete);

  const untilMs = performance.now() + LIVENESS_MS;
  for (const node of cluster.nodes) node.start();
  const stuck =
    (await waitFor(untilMs, () =>
      inEachGroup({ ports: cluster.ports, nodes: others }, silentIn),
    )) ?? (await waitFor(untilMs, () => refusalOf(returning)));
  if (stuck !== undefined) return [{ kind: 'stuck', what: `after recover: ${stuck}` }];
  const judged = writers.flatMap((writer) => [
    writer.judge(others.map((node) => node.addressAt(writer.port)).join(',')),
    checker.findChanges(others, writer.port),
  ]);
  const broken = [
    ...(isHonest ? [] : [`a minority's report lacks a group, or claims every write: ${output}`]),
    ...(await Promise.all(judged)).flat(),
    ...((await returning.mode()) === undefined ? [] : [`old member ${returning.id} serves`]),
  ];
  const left = await rejoin(cluster, returning, untilMs);
  return [
    ...broken.map((what) => ({ kind: 'broken promise', what: `recover: ${what}` }) as const),
    ...(left === undefined ? [] : [{ kind: 'stuck', what: `after recover: ${left}` } as const]),
  ];
}

/** A node that has joined since the start is an initial member of the new cluster. */
function reset({ network }: ChaosCluster, node: ChaosNode, disk: 'wiped' | 'kept'): void {
  if (disk === 'wiped') node.wipe();
  node.configure(network.hosts, 'founder');
}

function refusalOf(node: ChaosNode): Promise<readonly string[]> {
  const isRefused = node.logTail.includes('historyConflict');
  return Promise.resolve(isRefused ? [] : [`old member ${node.id} does not log its refusal`]);
}

/** Wipes the old member, so that it joins the new history. */
async function rejoin(
  cluster: ChaosCluster,
  node: ChaosNode,
  untilMs: number,
): Promise<string | undefined> {
  await node.kill();
  reset(cluster, node, 'wiped');
  node.start();
  return (
    (await waitFor(untilMs, () => inEachGroup(cluster, silentIn))) ??
    (await waitFor(untilMs, () => inEachGroup(cluster, differencesIn)))
  );
}
