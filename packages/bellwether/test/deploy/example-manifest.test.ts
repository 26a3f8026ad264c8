import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { FORMATION_LIMITS } from '@bellwether/cluster/internal';
import { describe, expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { ROOT } from '../docs/blocks.ts';

const text = readFileSync(join(ROOT, 'deploy/application/kubernetes.yaml'), 'utf8');
const deployment = parseAllDocuments(text).find((one) => one.get('kind') === 'Deployment')!;
const inPod = (path: string): string =>
  String(deployment.getIn(['spec', 'template', ...path.split(' ')]));

describe("an application's Deployment", () => {
  it('spreads the pods of each revision', () => {
    expect(inPod('spec topologySpreadConstraints 0 matchLabelKeys 0')).toBe('pod-template-hash');
  });

  it.for(['kubernetes', 'kubernetes-witness'])('lets no drain join two pods: %s', (name) => {
    const [own] = parseAllDocuments(
      readFileSync(join(ROOT, `deploy/application/${name}.yaml`), 'utf8'),
    );
    const { spec } = own!.toJS() as { spec: { replicas: number } };
    const spread = { maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule', minDomains: spec.replicas };
    expect(spec).toMatchObject({ template: { spec: { topologySpreadConstraints: [spread] } } });
  });

  it.for(['Inbound', 'Outbound'])("keeps the replicas' %s traffic out of the sidecar", (way) => {
    const { port } = FORMATION_LIMITS;
    const excluded = inPod(`metadata annotations traffic.sidecar.istio.io/exclude${way}Ports`);
    expect(excluded).toBe(`${port},${port + 1}`);
  });

  it('has its sidecar from before the start until after the hand-over', () => {
    const proxy = parse(inPod('metadata annotations proxy.istio.io/config')) as Record<
      string,
      unknown
    >;
    const drainSeconds = parseInt(String(proxy['terminationDrainDuration']), 10);
    const hookSeconds = Number(inPod('spec containers 0 lifecycle preStop exec command 1'));
    expect(proxy['holdApplicationUntilProxyStarts']).toBe(true);
    expect(drainSeconds).toBeGreaterThan(hookSeconds + FORMATION_LIMITS.leaveMsMax / 1_000);
    expect(drainSeconds).toBeLessThan(Number(inPod('spec terminationGracePeriodSeconds')));
  });
});
