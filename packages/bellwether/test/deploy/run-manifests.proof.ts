import { ApiServer } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { parseAllDocuments } from 'yaml';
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
