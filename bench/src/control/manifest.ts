// The settings of a pod, from a checkout's Kubernetes manifest.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import type { Checkout } from '../checkout.ts';

const MANIFEST = 'deploy/application/kubernetes.yaml';
/** Those of Kubernetes. */
const PROBE_DEFAULTS = {
  initialDelaySeconds: 0,
  periodSeconds: 10,
  timeoutSeconds: 1,
  failureThreshold: 3,
};

export type Probe = typeof PROBE_DEFAULTS & { readonly httpGet: { readonly path: string } };

export interface PodSettings {
  readonly port: number;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly startup: Probe | undefined;
  readonly liveness: Probe | undefined;
  readonly readiness: Probe | undefined;
  readonly preStopMs: number;
  /** Includes `preStopMs`. */
  readonly graceMs: number;
}

interface Container extends Partial<Record<`${string}Probe`, Pick<Probe, 'httpGet'>>> {
  readonly env: readonly { readonly name: string; readonly value?: string }[];
  readonly ports: readonly [{ readonly containerPort: number }];
  readonly lifecycle: { readonly preStop: { readonly exec: { readonly command: string[] } } };
}

interface PodSpec {
  readonly terminationGracePeriodSeconds: number;
  readonly containers: readonly [Container];
}

export function readPodSettings({ directory }: Checkout): PodSettings {
  const [workload] = parseAllDocuments(readFileSync(join(directory, MANIFEST), 'utf8'));
  const { spec } = (workload!.toJS() as { spec: { template: { spec: PodSpec } } }).spec.template;
  const [container] = spec.containers;
  const probe = (name: string): Probe | undefined => {
    const given = container[`${name}Probe`];
    return given && { ...PROBE_DEFAULTS, ...given };
  };
  const [program, seconds] = container.lifecycle.preStop.exec.command;
  if (program !== 'sleep') throw new Error(`${MANIFEST}: preStop must be sleep, not ${program}`);
  return {
    port: container.ports[0].containerPort,
    environment: Object.fromEntries(container.env.map(({ name, value }) => [name, value])),
    startup: probe('startup'),
    liveness: probe('liveness'),
    readiness: probe('readiness'),
    preStopMs: Number(seconds) * 1000,
    graceMs: spec.terminationGracePeriodSeconds * 1000,
  };
}
