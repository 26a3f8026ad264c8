import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeStatus } from '@bellwether/cluster';
import { expect, it } from 'vitest';
import { bank, deposit } from '../embedding/accounts.ts';
import { counterOn, site } from '../groups/hosts.ts';

const PATIENTLY = { timeout: 45_000 };
const SLOW = { timeout: 120_000 };
const QUIET = { onEvent: (): void => undefined };

type Node = { readonly status: NodeStatus };

const serving = (nodes: readonly Node[]) =>
  expect.poll(() => nodes.filter((it) => it.status.leadership.isServing).length, PATIENTLY);

/** Nodes 2 and 3 bootstrap while node 1, which has written alone, is down. */
async function bootstrapWithoutFirst() {
  const { start, peers, directory } = await bank(3);
  const alone = await start(1, { peers: peers.slice(0, 1) });
  await alone.cluster.propose(deposit('a', 7));
  await alone.cluster.stop();
  const events: string[] = [];
  const onEvent = (text: string): void => void events.push(text);
  const run = async (id: number, folder = String(id)) =>
    (await start(id, { onEvent, dataDir: join(directory, folder) })).cluster;
  const others = await Promise.all([run(2), run(3)]);
  await serving(others).toBe(2);
  const stops = (): number => events.filter((it) => it.includes('does not lead')).length;
  return { run, peers, events, others, directory, stops };
}

async function untilRefused(nodes: readonly Node[]): Promise<void> {
  for (const node of nodes) {
    await expect.poll(() => node.status.history?.foreign, PATIENTLY).toHaveLength(1);
  }
}

it('an empty cluster stops beside a late voter, until that is empty too', SLOW, async () => {
  const { run, others, directory, stops } = await bootstrapWithoutFirst();
  const late = await run(1);
  await expect.poll(stops, PATIENTLY).toBeGreaterThanOrEqual(2);
  await serving(others).toBe(0);
  expect(await late.propose(deposit('a'))).toBe(8);

  await late.stop();
  rmSync(join(directory, '1'), { recursive: true });
  expect(await (await run(1)).propose(deposit('a'))).toBe(1);
});

it('a node that copies from the late voter does not defer to the empty cluster', SLOW, async () => {
  const { run, peers, events, others } = await bootstrapWithoutFirst();
  const late = await run(1);
  await others[0].stop();
  const emptied = await run(2, 'empty');
  await late.addNode(peers[1]!);
  expect(await emptied.propose(deposit('a'))).toBe(8);
  expect(events.join()).not.toContain('while node 3 did not answer');
});

it('a cluster with a write continues, also after a restart', SLOW, async () => {
  const { run, others, stops } = await bootstrapWithoutFirst();
  await others[0].propose(deposit('a'));
  await run(1);
  await untilRefused(others);
  await Promise.all(others.map((it) => it.stop()));
  const restarted = await Promise.all([run(2), run(3)]);
  await untilRefused(restarted);
  expect(await restarted[0].propose(deposit('a'))).toBe(2);
  expect(stops()).toBe(0);
});

it('an empty cluster continues if a former voter returns on a wrong disk', SLOW, async () => {
  const { run, others, stops } = await bootstrapWithoutFirst();
  const member = await run(1, 'empty');
  await member.readBarrier();
  await member.stop();
  await run(1);
  await untilRefused(others);
  expect(await others[0].propose(deposit('a'))).toBe(1);
  expect(stops()).toBe(0);
});

it('empty hosts stop their groups too', SLOW, async () => {
  const { start, peers } = await site(3);
  const alone = await start(1, { peers: peers.slice(0, 1) });
  await (await counterOn(alone, 'count')).propose(100);
  await alone.stop();
  const hosts = await Promise.all([start(2, QUIET), start(3, QUIET)]);
  const groups = await Promise.all(hosts.map((it) => counterOn(it, 'count')));
  await serving(groups).toBe(2);
  await start(1, QUIET);
  await serving([...hosts, ...groups]).toBe(0);
});
