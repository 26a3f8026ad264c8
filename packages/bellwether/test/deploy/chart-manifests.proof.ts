import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { packageVersion } from '../../src/common/release.ts';
import { ROOT } from '../docs/blocks.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import type { Secret } from './objects.ts';
import { objectIn, render } from './rendered.ts';
import { CHART, outputOf, runTool } from './tools.ts';

/** Where .ci/deploy has put the schemas. */
const TOOLS = process.env['DEPLOY_TOOLS'] ?? join(ROOT, 'node_modules/.cache/deploy');
const SCHEMAS = join(TOOLS, 'schemas/kubernetes_validate/kubernetes-json-schema');
/** Packages with the schemas of custom resources, by kind. */
const CUSTOM: Readonly<Record<string, string>> = {
  Certificate: 'cert-manager',
  Issuer: 'cert-manager',
  ServiceMonitor: 'prometheus-operator',
  PrometheusRule: 'prometheus-operator',
};
const MONITORED = ['', 'serviceMonitor.', 'prometheusRule.', 'dashboard.'].map(
  (part) => `metrics.${part}enabled=true`,
);
const KAFKA = 'groups[0].name=kafka,groups[0].port=2191';
const GROUPS = `${KAFKA},groups[1].name=Solr_9.x,groups[1].port=2201,groups[1].nodes={0,2}`;
const EVERYTHING = [
  ...MONITORED,
  GROUPS,
  'replicaCount=5,pdb.maxUnavailable=2,scaling.guard=true,upgradeCheck.spare=0,heapSize=2048',
  'tls.enabled=true,networkPolicy.allowExternal=false,auth.superPassword=word',
  'persistence.storageClass=-,persistence.dataLogDir.enabled=true,persistence.annotations.a=b',
  'podAntiAffinityPreset=soft,zoneSpreadPreset=hard,nodeSelector.a=b,tolerations[0].key=a',
  'image.registry=registry.example,image.digest=sha256:00,image.pullSecrets={a}',
  'commonLabels.a=b,commonAnnotations.a=b,podLabels.c=d,podAnnotations.c=d,priorityClassName=a',
  'extraEnvVars[0].name=A,extraVolumes[0].name=a,sidecars[0].name=a,initContainers[0].name=b',
  'extraVolumeMounts[0].name=a,extraVolumeMounts[0].mountPath=/a,fourlwCommandsWhitelist=*',
  'configuration.limits.frameBytesMax=4000000,configuration.sasl.users.ann=word,logLevel=ERROR',
  'backups.enabled=true,backups.existingClaim=shared,backups.keep=3',
];
const LITTLE = [
  'replicaCount=1,persistence.enabled=false,upgradeCheck.enabled=false,networkPolicy.enabled=false',
  'podAntiAffinityPreset=none,zoneSpreadPreset=none,auth.existingSecret=a,fourlwCommandsWhitelist=',
  'tls.enabled=true,tls.clients=accepted,tls.certManager.issuerRef.name=ours',
  'backups.enabled=true,persistence.backups.enabled=true',
];

interface Port {
  readonly name: string;
  readonly port?: number;
  readonly targetPort?: string;
  readonly containerPort?: number;
}

/** Where a Service, a StatefulSet and a NetworkPolicy list ports. */
interface PortsOfSpec {
  readonly ports: readonly Port[];
  readonly template: { spec: { containers: [{ ports: readonly Port[] }] } };
  readonly ingress: readonly [peers: object, clients: { ports: readonly Port[]; from?: object }];
}

/** A directory with schemas that are complete in themselves: the package's refer to each other by URL. */
function schemasFor(manifests: string, version: string): string {
  const directory = join(SCHEMAS, `v${version}-local-strict`);
  const read = (name: string): object => {
    const text = readFileSync(join(directory, name), 'utf8');
    return JSON.parse(text.replaceAll('/api/_definitions.json#', '#')) as object;
  };
  const definitions = read('_definitions.json');
  const kinds = parseAllDocuments(manifests).map((one) => String(one.get('kind')).toLowerCase());
  const files = readdirSync(directory)
    .filter((name) => name.endsWith('-v1.json') && kinds.includes(name.split('-')[0]!))
    .map(
      (name) => [name, JSON.stringify({ ...definitions, ...read(name), $id: undefined })] as const,
    );
  return scratchDirectory(Object.fromEntries(files));
}

describe.each([
  ['the defaults', ['replicaCount=3'], '1.27.0'],
  ['everything', EVERYTHING, '1.30.0'],
  ['a witness', ['replicaCount=2,witness.enabled=true'], '1.27.0'],
  ['little', LITTLE, '1.27.0'],
])('the chart with %s', (_, values, oldest) => {
  it('passes helm lint', async () => {
    const args = ['--strict', `--kube-version=${oldest}`, `--set=${values.join(',')}`];
    expect(await outputOf(runTool(['helm', 'lint', CHART, ...args]))).toContain(
      '0 chart(s) failed',
    );
  });

  it.each([oldest, '1.37.0'])('fits the schemas of Kubernetes %s', async (version) => {
    const manifests = render(...values);
    const place = join(schemasFor(manifests, version), '{{.ResourceKind}}{{.KindSuffix}}.json');
    const args = ['-strict', '-summary', `-skip=${Object.keys(CUSTOM).join(',')}`];
    const check = (text: string) =>
      runTool(['kubeconform', `-schema-location=${place}`, ...args], text);
    expect(await outputOf(check(manifests))).toMatch(/Valid: [1-9]\d*, Invalid: 0, Errors: 0/);
    expect((await check(manifests.replace('httpGet', 'httpGot'))).output).toContain('Invalid: 1');
  });

  it('generates a valid node configuration', async () => {
    const { data } = objectIn(render(...values), 'Secret', 'zk-config') as Secret;
    const text = atob(data['node.yaml']!).replace('hostname', '0').replace('/auth/', '');
    const directory = scratchDirectory({ 'node.yaml': text, password: 'word' });
    if (render(...values).includes('BELLWETHER_SECRET'))
      vi.stubEnv('BELLWETHER_SECRET', 'x'.repeat(48));
    onTestFinished(() => void vi.unstubAllEnvs());
    const { code, err } = await outcomeOf('serve', '--check', join(directory, 'node.yaml'));
    expect(code, err).toBe(0);
  });
});

describe('the chart', () => {
  it('gives the nodes a secret, unless they have certificates or plaintext is allowed', () => {
    expect(render()).toMatch(/name: BELLWETHER_SECRET\s[^-]*name: "zk-auth"\s+key: "peer-secret"/);
    expect(render('auth.allowPlaintext=migrating')).toContain('BELLWETHER_SECRET');
    for (const value of ['tls.enabled=true', 'auth.allowPlaintext=true']) {
      expect(render(value)).not.toContain('BELLWETHER_SECRET');
    }
    expect(() => render('tls.enabled=true,tls.peers=accepted')).toThrow('auth.allowPlaintext');
  });

  it("keeps Istio's sidecar for the hand-over, unless the user configures it", () => {
    expect(render()).toContain('EXIT_ON_ZERO_ACTIVE_CONNECTIONS');
    const manifests = render(String.raw`podAnnotations.proxy\.istio\.io/config=own`);
    expect(manifests.match(/proxy\.istio\.io.*/g)).toEqual(['proxy.istio.io/config: own']);
  });

  it('runs neither a node, nor probes, nor the hook during maintenance', () => {
    const set = JSON.stringify(objectIn(render('maintenance=true'), 'StatefulSet', 'zk'));
    expect(set).toContain('"args":["sleep","infinity"]');
    expect(set).not.toMatch(/Probe|preStop/);
  });

  it('fits the schemas of cert-manager and the Prometheus Operator', async () => {
    const objects = parseAllDocuments(render(...EVERYTHING) + render(...LITTLE))
      .map((one) => one.toJS() as { kind: string; apiVersion: string })
      .filter(({ kind }) => kind in CUSTOM);
    expect(objects).toHaveLength(7);
    for (const object of objects) {
      const { kind, apiVersion } = object;
      const models = join(TOOLS, 'models/node_modules/@kubernetes-models', CUSTOM[kind]!);
      type Models = Record<string, new (data: object) => { validate(): void }>;
      const Model = ((await import(join(models, apiVersion, `${kind}.js`))) as Models)[kind]!;
      new Model(object).validate();
    }
  });

  it('has the dashboard, and the alerts for its own job', async () => {
    const manifests = render(...MONITORED);
    const { spec } = objectIn(manifests, 'PrometheusRule', 'zk') as {
      spec: { groups: { rules: { expr: string }[] }[] };
    };
    const file = join(scratchDirectory({ rules: JSON.stringify(spec) }), 'rules');
    expect(await outputOf(runTool(['promtool', 'check', 'rules', file]))).toContain('SUCCESS');
    for (const { expr } of spec.groups.flatMap(({ rules }) => rules)) {
      expect(expr).toContain('{job="proof/zk"');
    }
    const { data } = objectIn(manifests, 'ConfigMap', 'zk-dashboard') as Secret;
    const board = readFileSync(join(ROOT, 'deploy/monitoring/grafana-dashboard.json'), 'utf8');
    expect(JSON.parse(data['bellwether.json']!)).toEqual(JSON.parse(board));
  });

  it('runs the image of this version', () => {
    expect(render()).toContain(`image: "bellwether:${packageVersion()}"`);
  });

  it.each([
    ['replicaCount=0', 'replicaCount'],
    ['replicas=5', 'replicas'],
    ['backups.keep=0', 'keep'],
    ['backups.enabled=true,backups.existingClaim=a,persistence.backups.enabled=true', 'not both'],
    ['auth.client.enabled=true', 'client'],
    ['pdb.maxUnavailable=2', 'lose their quorum'],
    ['metrics.serviceMonitor.enabled=true', 'set metrics.enabled=true'],
    ['groups[0].name=kafka', 'port'],
    ['groups[0].name=a/b,groups[0].port=2191', 'name'],
    ['groups[0].name=kafka,groups[0].port=2888', 'used by peers'],
    ['groups[0].name=kafka,groups[0].port=7980,tls.enabled=true', '8080 .* the admin server'],
    [`${KAFKA},service.ports.client=2191`, 'used by the default group'],
    [`${KAFKA},groups[1].name=solr,groups[1].port=2191`, 'used by group kafka'],
    [`${KAFKA},groups[1].name=kafka,groups[1].port=2201`, 'listed twice'],
    [`${KAFKA},groups[0].nodes={3}`, 'there is no node 3'],
    [`${KAFKA},configuration.groups[0].name=solr`, 'not both'],
  ])('refuses %s', (value, words) => {
    expect(() => render(value)).toThrow(new RegExp(`Error: [^]*${words}`));
  });
});

describe('the chart with groups', () => {
  /** The groups' ports in each object that names them. */
  function portsWith(...values: readonly string[]) {
    const manifests = render(...values);
    const specOf = (kind: string, name = 'zk') =>
      (objectIn(manifests, kind, name) as { spec: PortsOfSpec }).spec;
    const ofGroups = (ports: readonly Port[]) =>
      ports.filter(({ name }) => name.startsWith('group-'));
    const pod = ofGroups(specOf('StatefulSet').template.spec.containers[0].ports);
    const targetOf = ({ targetPort }: Port) => pod.find(({ name }) => name === targetPort);
    const { data } = objectIn(manifests, 'Secret', 'zk-config') as Secret;
    const clients = specOf('NetworkPolicy').ingress[1];
    return {
      settings: (parse(atob(data['node.yaml']!)) as { groups?: unknown }).groups,
      service: ofGroups(specOf('Service').ports).map((it) => [
        it.port,
        targetOf(it)?.containerPort,
      ]),
      headless: ofGroups(specOf('Service', 'zk-headless').ports).map(({ port }) => port),
      policy: clients.ports.map(({ port }) => port).slice(2),
      isRestricted: clients.from !== undefined,
    };
  }

  it('creates them, and admits the same clients as to the default group', () => {
    expect(portsWith(GROUPS, 'networkPolicy.allowExternal=false')).toEqual({
      settings: [
        { name: 'kafka', port: 2191 },
        { name: 'Solr_9.x', port: 2201, nodes: [0, 2] },
      ],
      service: [
        [2191, 2191],
        [2201, 2201],
      ],
      headless: [2191, 2201],
      policy: [2191, 2201],
      isRestricted: true,
    });
  });

  it.each([
    ['accepted', 2191],
    ['required', 2291],
  ])("keeps the Service's port when TLS is %s", (mode, podPort) => {
    expect(portsWith(KAFKA, `tls.enabled=true,tls.clients=${mode}`)).toEqual({
      settings: [{ name: 'kafka', port: podPort }],
      service: [[2191, podPort]],
      headless: [podPort],
      policy: [2191, 2291],
      isRestricted: false,
    });
  });

  it('exposes those of `configuration` that have a port', () => {
    const given = `configuration.${KAFKA.replace(',', ',configuration.')}`;
    expect(portsWith(given, 'configuration.groups[1].name=solr')).toMatchObject({
      settings: [{ name: 'kafka', port: 2191 }, { name: 'solr' }],
      service: [[2191, 2191]],
      policy: [2191],
    });
  });

  it('renders the values of an older release, which lack `groups`', () => {
    expect(portsWith('groups=null')).toMatchObject({
      settings: undefined,
      service: [],
      policy: [],
    });
  });
});

describe('the chart on OpenShift', () => {
  const manifestsWith = (...flags: readonly string[]): Promise<string> =>
    outputOf(runTool(['helm', 'template', 'zk', CHART, '--kube-version=1.30.0', ...flags]));
  const OPENSHIFT = '--api-versions=security.openshift.io/v1';

  it('leaves the default ids to the namespace, and keeps chosen ones', async () => {
    expect(await manifestsWith()).toContain('runAsUser: 1000');
    expect(await manifestsWith(OPENSHIFT)).not.toMatch(/runAsUser|runAsGroup|fsGroup:/);
    const chosen = '--set=podSecurityContext.runAsUser=5000';
    expect(await manifestsWith(OPENSHIFT, chosen)).toContain('runAsUser: 5000');
  });
});
