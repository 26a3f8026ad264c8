import { join } from 'node:path';
import { ApiServer, Network } from '@bellwether/testbed';
import { expect, it, onTestFinished, vi } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { ROOT } from '../docs/blocks.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { ControlPlane, IN_NAMESPACE } from './control-plane.ts';
import { runFile } from './run-setups.ts';

const NAMESPACE = '/api/v1/namespaces/shop';
const RESTRICTED = { 'pod-security.kubernetes.io/enforce': 'restricted' };

interface Manifest {
  readonly kind: string;
  readonly spec: { readonly template?: { readonly spec: { readonly volumes: readonly object[] } } };
}

it('an API server accepts the manifests of bellwether run', { timeout: 240_000 }, async () => {
  const api = await ApiServer.start();
  onTestFinished(() => api.destroy());
  // No controller runs here that would create the account of the pods.
  const account = 'apiVersion: v1\nkind: ServiceAccount\nmetadata: { name: default }\n';
  const files = ['kubernetes-backups.yaml', 'kubernetes-import.yaml', 'kubernetes.yaml'];
  const manifests = [account, ...files.map(runFile)];
  await api.install('shop', manifests.join('---\n'));

  await api.ask('PATCH', NAMESPACE, { metadata: { labels: RESTRICTED } });
  const objects = parseAllDocuments(manifests.join('---\n')).map((it) => it.toJS() as Manifest);
  const specOf = (kind: string) => objects.find((it) => it.kind === kind)!.spec;
  const create = (spec: object): Promise<string> =>
    api.ask('POST', `${NAMESPACE}/pods?dryRun=All`, { metadata: { name: 'pod' }, spec });
  await create(specOf('Pod'));
  // The StatefulSet adds its claim to each pod.
  const claim = { name: 'files', persistentVolumeClaim: { claimName: 'files-shop-0' } };
  const { spec } = specOf('StatefulSet').template!;
  const pod = { ...spec, volumes: [...spec.volumes, claim] };
  await create(pod);
  await expect(create({ ...pod, securityContext: {} })).rejects.toThrow('violates PodSecurity');
});

interface Pod {
  readonly metadata: { name: string; uid: string; deletionTimestamp?: string };
  readonly spec: { nodeName?: string; containers: readonly { image: string }[] };
  readonly status: { conditions?: readonly { reason?: string }[] };
}

const WAIT = { timeout: 60_000, interval: 200 };

/** A control plane with a machine for each replica, on which the test plays the kubelets. */
async function install(manifest: string, replicas: number) {
  const directory = scratchDirectory();
  const network = Network.create(1);
  onTestFinished(() => network.destroy());
  vi.stubEnv('KUBECACHEDIR', join(directory, 'cache'));
  vi.stubEnv('NO_PROXY', '*');
  const plane = await ControlPlane.create(network, directory);
  onTestFinished(() => plane.stop());
  await plane.start();
  const kubectl = async (line: string): Promise<string> => {
    const { code, output } = await plane.kubectl(...line.split(' '));
    expect(code, output).toBe(0);
    return output;
  };
  const pods = () => plane.list<Pod>('pods');
  const pod = async (name: string) => (await pods()).find((it) => it.metadata.name === name);
  const setReady = async (name: string, status: 'True' | 'False'): Promise<void> => {
    await expect.poll(async () => (await pod(name))?.spec.nodeName, WAIT).toBeDefined();
    // Long enough ago for minReadySeconds.
    const conditions = [{ type: 'Ready', status, lastTransitionTime: '2020-01-01T00:00:00Z' }];
    const body = { status: { phase: 'Running', conditions } };
    await plane.ask('PATCH', `${IN_NAMESPACE}/pods/${name}/status`, body);
  };
  const untilHealthy = (count: number) =>
    expect
      .poll(() => kubectl('get pdb shop -o jsonpath={.status.currentHealthy}'), WAIT)
      .toBe(`${count}`);
  const spare = [2, 3, 4, 5].filter((it) => it >= replicas).map((it) => `machine-${it}`);
  await kubectl(`delete nodes ${spare.join(' ')}`);
  await kubectl('label namespace proof pod-security.kubernetes.io/enforce-');
  const shared = { capacity: { storage: '24Gi' }, accessModes: ['ReadWriteMany'] };
  const spec = { ...shared, hostPath: { path: directory } };
  await plane.ask('POST', '/api/v1/persistentvolumes', { metadata: { name: 'backups' }, spec });
  await kubectl(
    `apply -f ${join(ROOT, 'deploy/run/kubernetes-backups.yaml')} -f ${join(ROOT, manifest)}`,
  );
  await expect.poll(pods, WAIT).toHaveLength(replicas);
  const names = (await pods()).map((it) => it.metadata.name);
  for (const name of names) await setReady(name, 'True');
  await untilHealthy(replicas);
  return { names, kubectl, pods, pod, setReady, untilHealthy };
}

it.each([
  ['deploy/run/kubernetes.yaml', 3],
  ['deploy/application/disks/kubernetes.yaml', 3],
  ['examples/shop/kubernetes.yaml', 2],
])(
  'neither a drain nor a rollout ends the majority of %s',
  { timeout: 240_000 },
  async (manifest, replicas) => {
    const { names, kubectl, pods, pod, setReady, untilHealthy } = await install(manifest, replicas);
    const stopping = async () =>
      (await pods()).filter((it) => it.metadata.deletionTimestamp).map((it) => it.metadata.name);
    const machine = (await pod('shop-0'))!.spec.nodeName!;
    // The controller that turns a cordon into this taint does not run here.
    const taint = `taint node ${machine} node.kubernetes.io/unschedulable:NoSchedule`;
    await kubectl(taint);
    await kubectl(`cordon ${machine}`);
    await kubectl('delete pod shop-0 --force --wait=false');
    const placement = async () => {
      const { spec, status } = (await pod('shop-0')) ?? {};
      return spec?.nodeName ?? status?.conditions?.[0]?.reason;
    };
    await expect.poll(placement, WAIT).toBeDefined();
    expect.soft(await placement()).toBe('Unschedulable');
    await untilHealthy(replicas - 1);

    await kubectl('set image statefulset/shop shop=shop:2');
    const refusals = () => kubectl('get events --field-selector=reason=FailedDelete');
    const hasTried = async () => (await stopping()).length > 0 || /is down/.test(await refusals());
    await expect.poll(hasTried, WAIT).toBe(true);
    expect(await stopping()).toEqual([]);

    await kubectl(`${taint}-`);
    await kubectl(`uncordon ${machine}`);
    await setReady('shop-0', 'True');
    await expect.poll(stopping, WAIT).toEqual(names.slice(-1));
    // A restore stops all pods, also while one is down.
    await kubectl('scale statefulset/shop --replicas=0');
    await kubectl(`delete pod ${names.at(-1)} --force --wait=false`);
    await expect.poll(stopping, WAIT).toEqual(names.slice(0, -1));
  },
);

it.each([
  ['deploy/application/kubernetes.yaml', 3],
  ['deploy/application/kubernetes-witness.yaml', 2],
])(
  'a drain joins no two pods of %s, and a rollout needs no spare machine',
  { timeout: 240_000 },
  async (manifest, replicas) => {
    const { names, kubectl, pods, pod, setReady } = await install(manifest, replicas);
    const newest = async () => (await pods()).find((it) => !names.includes(it.metadata.name));
    const placement = async () => {
      const { spec, status } = (await newest()) ?? {};
      return spec?.nodeName ?? status?.conditions?.[0]?.reason;
    };
    const machine = (await pod(names[0]!))!.spec.nodeName!;
    const taint = `taint node ${machine} node.kubernetes.io/unschedulable:NoSchedule`;
    await kubectl(taint);
    await kubectl(`delete pod ${names[0]} --force --wait=false`);
    await expect.poll(placement, WAIT).toBeDefined();
    expect(await placement()).toBe('Unschedulable');

    await kubectl(`${taint}-`);
    await expect.poll(placement, WAIT).toBe(machine);
    names.push((await newest())!.metadata.name);
    await setReady(names.at(-1)!, 'True');
    await kubectl('set image deployment/shop shop=shop:2');
    await expect.poll(placement, WAIT).toMatch(/^machine-/);
    expect((await pods()).filter((it) => it.metadata.deletionTimestamp)).toEqual([]);
  },
);
