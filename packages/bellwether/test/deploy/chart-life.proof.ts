import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { IN_NAMESPACE } from './control-plane.ts';
import { HEADLESS, health, plane, release, runner, STATEFUL_SET } from './kubernetes.ts';
import { until, untilVoters, useKubernetes } from './kubernetes.ts';
import { outputOf } from './tools.ts';
import { Witness } from './witness.ts';

useKubernetes();

const FIRST_THREE = ['zk-0', 'zk-1', 'zk-2'];
const firstThree = () => FIRST_THREE.map((name) => runner.pod(name));

/** Its machine fails, and its successor stays pending. */
async function lose(name: string): Promise<void> {
  runner.held.add(name);
  await runner.pod(name).kill();
}

describe('the life of a release, while a client writes', () => {
  let witness: Witness;
  afterAll(() => witness?.stop());

  it('begins with three pods in three zones', async () => {
    await outputOf(release('scaling.guard=true', 'scaling.waitSeconds=10', 'metrics.enabled=true'));
    await untilVoters(3);
    const zones = async () => new Set((await health()).nodes.map(({ zone }) => zone));
    await expect.poll(zones, { timeout: 60_000 }).toEqual(new Set(['a', 'b', 'c']));
    const metrics = await fetch(`http://${runner.pod('zk-1').address}:7000/metrics`);
    expect(await metrics.text()).toContain('bellwether_is_serving 1');
    witness = await Witness.start(`_client._tcp.${HEADLESS}`);
  });

  it('grows to five without restarting any pod', async () => {
    const before = firstThree();
    await outputOf(release('replicaCount=5'));
    await untilVoters(5);
    expect(before.filter(({ isStopping }) => isStopping)).toHaveLength(0);
    await witness.expectUnharmed('3 to 5');
  });

  it('refuses kubectl scale', async () => {
    const scaled = plane.ask('PATCH', `${STATEFUL_SET}/scale`, { spec: { replicas: 2 } });
    await expect(scaled).rejects.toThrow('change them with helm upgrade');
    await plane.ask('PATCH', `${STATEFUL_SET}/scale?dryRun=All`, { spec: { replicas: 0 } });
  });

  it('refuses to shrink to three of which two are down', async () => {
    await lose('zk-1');
    await lose('zk-2');
    expect((await release('replicaCount=3')).code).toBe(1);
    expect(runner.pod('zk-members').container.output).toMatch(/refused: .*node 1 does not answer/);
    expect(JSON.parse(await plane.ask('GET', STATEFUL_SET))).toHaveProperty('spec.replicas', 5);
    await witness.expectUnharmed('two of five killed');
    runner.held.clear();
    await untilVoters(5);
  });

  it('shrinks to three, even though the leader is removed', async () => {
    await makeLeader(4);
    await outputOf(release('replicaCount=3'));
    await untilVoters(3);
    expect(runner.pod('zk-4').preStop?.code).toBe(0);
    await witness.expectUnharmed('5 to 3');
  });

  it('restarts pod by pod, and the last one leads until its turn', async () => {
    await makeLeader(2);
    const before = firstThree();
    await outputOf(release('maxClientCnxns=100'));
    await untilVoters(3);
    expect(before.map(({ preStop }) => preStop?.output.trim().split('\n').at(-1))).toEqual([
      'ready to stop; transferred leadership to node 1',
      'ready to stop',
      'ready to stop; transferred leadership to node 0',
    ]);
    expect(before.map(({ container }) => container.exitCode)).toEqual([0, 0, 0]);
    await witness.expectUnharmed('rolling restart');
  });

  it('keeps the other two while a pod is down, and fills its empty disk', async () => {
    const needed = runner.pod('zk-2');
    await lose('zk-1');
    rmSync(join(runner.claims, 'data-zk-1'), { recursive: true });
    expect((await release('maxClientCnxns=200')).code).toBe(1);
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'zk-2' } };
    const evicted = plane.ask('POST', `${IN_NAMESPACE}/pods/zk-2/eviction`, eviction);
    await expect(evicted).rejects.toThrow('disruption budget');
    expect(runner.pod('zk-members').container.output).toContain("node 2 can't be restarted");

    await plane.ask('DELETE', `${IN_NAMESPACE}/pods/zk-2`);
    await until('its hook runs', () => needed.isStopping);
    expect((await needed.exec('bellwether', 'upgrade-check', '--wait=5000')).code).toBe(1);
    expect(needed.preStop).toBeUndefined();
    runner.held.clear();
    await untilVoters(3);
    expect(needed.preStop?.output).toMatch(/waiting: node 1 [^]*ready to stop/);
    await witness.expectUnharmed('a disk lost, and another pod deleted');
  });

  it('rolls back to five, with the disks that the two had before', async () => {
    await outputOf(plane.helm('rollback', 'zk', '2', '--wait'));
    await untilVoters(5);
    await witness.expectUnharmed('rollback');
  });

  it('comes back after all pods were killed at once', async () => {
    await Promise.all(runner.history.map((pod) => pod.kill()));
    await untilVoters(5);
    await witness.expectUnharmed('all killed');
  });
});

async function makeLeader(id: number): Promise<void> {
  await until(`node ${id} leads`, async () => {
    const leader = runner.pod(`zk-${(await health()).leader?.node}`);
    return (await leader?.exec('bellwether', 'transfer', `--to=${id}`))?.code === 0;
  });
}
