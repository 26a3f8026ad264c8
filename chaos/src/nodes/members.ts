import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '@bellwether/client';
import { POLL_MS } from '../limits.ts';
import type { ChaosCluster } from './chaos-cluster.ts';
import type { ChaosNode } from './chaos-node.ts';
import { PORTS, SUPER_USER } from './node-config.ts';

const ANSWER_MS_MAX = 5_000;

/** Removes a node with `bellwether members remove`. Returns true if the cluster confirmed it. */
export async function removeMember(cluster: ChaosCluster, { id }: ChaosNode): Promise<boolean> {
  return (await command(cluster, 'remove', String(id))) === 0;
}

/**
 * Adds a removed node back with an empty disk. A voter must never forget its promises, so the data
 * is wiped only if the node has certainly left every group, and only while it is stopped and so
 * cannot have rejoined.
 *
 * @returns true if the cluster confirmed that it is a member
 */
export async function replaceMember(cluster: ChaosCluster, node: ChaosNode): Promise<boolean> {
  if (node.isPaused) node.signal('SIGCONT');
  const mayStart = node.keepDown();
  await node.stop();
  const lists = await Promise.all(cluster.ports.map((port) => currentMembers(cluster, port)));
  const isOut = lists.every((members) => members?.includes(node.id) === false);
  if (isOut) node.configure(cluster.network.hosts, 'newcomer');
  mayStart();
  node.start();
  return isOut && (await addMember(cluster, node));
}

async function addMember(cluster: ChaosCluster, { id }: ChaosNode): Promise<boolean> {
  const host = cluster.deployment.hostOf(id);
  const client = ['--client', `${host}:${PORTS.client}`];
  return (await command(cluster, 'add', String(id), `${host}:${PORTS.peer}`, ...client)) === 0;
}

/** Runs `bellwether members ...` as the super user, and returns its exit code. */
async function command(cluster: ChaosCluster, ...args: readonly string[]): Promise<number> {
  const who = ['--auth', SUPER_USER, '--server', cluster.serversAt(PORTS.client)];
  const { code } = await cluster.command(
    'members',
    ...args,
    ...who,
    '--timeout',
    String(ANSWER_MS_MAX),
  );
  return code ?? 1;
}

/** Reads the member ids after a sync. Returns undefined if no server answers. */
async function currentMembers(
  cluster: ChaosCluster,
  port: number,
): Promise<readonly number[] | undefined> {
  const client = new Client(cluster.serversAt(port), { requestTimeoutMs: ANSWER_MS_MAX });
  try {
    await client.sync();
    const { data } = await client.getConfig();
    return Array.from(data.toString().matchAll(/^server\.(\d+)=/gm), ([, id]) => Number(id));
  } catch {
    return undefined;
  } finally {
    await client.close();
  }
}

/**
 * After healing, adds back all nodes that are not members.
 *
 * @returns a description of the membership on timeout, otherwise undefined
 */
export async function restoreMembers(
  cluster: ChaosCluster,
  untilMs: number,
): Promise<string | undefined> {
  const replaced = new Set<ChaosNode>();
  let members: readonly number[] | undefined;
  while (performance.now() < untilMs) {
    members = await currentMembers(cluster, PORTS.client);
    const missing = cluster.nodes.filter(({ id }) => members?.includes(id) === false);
    if (members !== undefined && missing.length === 0) return undefined;
    for (const node of missing) {
      const isNew = !replaced.has(node);
      replaced.add(node);
      await (isNew ? replaceMember(cluster, node) : addMember(cluster, node));
    }
    await sleep(POLL_MS);
  }
  return `the members are ${members?.join(', ') ?? 'not known'}`;
}
