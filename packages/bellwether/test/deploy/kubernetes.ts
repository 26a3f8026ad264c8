import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { NameServer, Network } from '@bellwether/testbed';
import { afterAll, afterEach, beforeAll, expect, vi } from 'vitest';
import type { ClusterHealth } from '../../src/remote/cluster-check/cluster-health.ts';
import { IMAGE_ROOT } from '../interop/image.ts';
import { poll } from '../interop/poll.ts';
import { ControlPlane, IN_NAMESPACE, NAMESPACE } from './control-plane.ts';
import { PodRunner } from './pod-runner.ts';
import { CHART, type Ended } from './tools.ts';

const HOSTS = 10;
export const STATEFUL_SET = `/apis/apps/v1/namespaces/${NAMESPACE}/statefulsets/zk`;
export const HEADLESS = `zk-headless.${NAMESPACE}.svc.cluster.local`;

export let plane: ControlPlane;
export let runner: PodRunner;

/** Call it once in a file, whose tests then share one Kubernetes. The release in it is called zk. */
export function useKubernetes(): void {
  const undo: (() => unknown)[] = [];
  beforeAll(async () => {
    if (IMAGE_ROOT === undefined)
      throw new Error('there is no image: npm run proof -- chart makes it');
    const directory = mkdtempSync(join(tmpdir(), 'bellwether-kubernetes-'));
    undo.push(() => rmSync(directory, { recursive: true, force: true }));
    const network = Network.create(HOSTS);
    undo.push(() => network.destroy());
    const names = await NameServer.start(network.addressOf('clients'), 53);
    undo.push(() => names.close());
    vi.stubEnv('BELLWETHER_DNS', names.place);
    vi.stubEnv('KUBECACHEDIR', join(directory, 'cache'));
    vi.stubEnv('NO_PROXY', '*');
    plane = await ControlPlane.create(network, directory);
    undo.push(() => plane.stop());
    await plane.start();
    runner = new PodRunner({ plane, network, names, directory });
    undo.push(() => runner.stop());
  });
  afterEach(({ task }) => {
    const shown = task.result?.state === 'fail' ? runner.history.slice(-8) : [];
    for (const { name, container, preStop } of shown) {
      console.error(`--- ${name}\n${container.output.slice(-2_500)}${preStop?.output ?? ''}`);
    }
    expect(runner.history.flatMap(({ flaws }) => flaws)).toEqual([]);
  });
  afterAll(async () => {
    for (const step of undo.reverse()) await step();
  });
}

/** Installs the chart, or changes these of its values. */
export function release(...values: readonly string[]): Promise<Ended> {
  const set = `--set=${['fullnameOverride=zk', ...values].join(',')}`;
  const how = ['--install', '--reuse-values', '--wait', '--timeout=4m'];
  return plane.helm('upgrade', 'zk', CHART, ...how, set);
}

export const addSecret = (name: string, stringData: object): Promise<string> =>
  plane.ask('POST', `${IN_NAMESPACE}/secrets`, { metadata: { name }, stringData });

export function until(what: string, isSo: () => boolean | Promise<boolean>): Promise<true> {
  return poll(what, 120_000, async () => (await isSo()) || (await sleep(500, undefined)));
}

export async function health(): Promise<ClusterHealth> {
  const { output } = await runner.pod('zk-0').exec('bellwether', 'health', '--json');
  return JSON.parse(output) as ClusterHealth;
}

/** Waits until exactly this many pods are running, ready, voting and serving. */
export async function untilVoters(count: number): Promise<void> {
  await until(`${count} pods are the voters`, async () => {
    const pods = runner.history.filter(({ container }) => container.isRunning);
    if (pods.length !== count || pods.some((one) => !one.isReady || one.isStopping)) return false;
    const { nodes } = await health();
    const isWell = nodes.every(({ role, state }) => role === 'voter' && state === 'serving');
    return isWell && nodes.length === count;
  });
}
