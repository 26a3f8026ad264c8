import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NameServer, Network } from '@bellwether/testbed';
import { type ControlPlane, IN_NAMESPACE, NAMESPACE } from './control-plane.ts';
import type { Pod, Secret, Service } from './objects.ts';
import { layVolumes, updateSecrets } from './pod-files.ts';
import { RunningPod } from './running-pod.ts';

const LOOK_MS = 300;

export interface PodRunnerParts {
  readonly plane: ControlPlane;
  readonly network: Network;
  /** At port 53 of the network's clients. */
  readonly names: NameServer;
  readonly directory: string;
}

/**
 * Stands in for the kubelets and cluster DNS: runs the scheduled pods, reports their status, and
 * publishes the records of headless services. Each pod gets the address that has been free longest.
 */
export class PodRunner {
  /** All that ever ran, in the order of their starts. */
  readonly history: RunningPod[] = [];
  /** Pods of these names stay pending. */
  readonly held = new Set<string>();
  readonly claims: string;
  readonly #parts: PodRunnerParts;
  readonly #etc: string;
  readonly #freeHosts: number[];
  /** Those that still have their address, with the status that was reported last. */
  readonly #present = new Map<RunningPod, string>();
  readonly #running: Promise<void>;
  #isOver = false;

  constructor(parts: PodRunnerParts) {
    const { directory, network } = parts;
    this.#parts = parts;
    this.#freeHosts = network.hosts.slice(1);
    this.claims = join(directory, 'claims');
    this.#etc = join(directory, 'etc');
    mkdirSync(this.#etc);
    writeFileSync(join(this.#etc, 'hosts'), '127.0.0.1 localhost\n');
    writeFileSync(join(this.#etc, 'resolv.conf'), `nameserver ${network.addressOf('clients')}\n`);
    this.#running = this.#run();
  }

  /** The newest pod whose name has this prefix. */
  pod(name: string): RunningPod {
    return this.history.findLast((one) => one.name.startsWith(name))!;
  }

  /** Kubelets do this a minute or two after a Secret has changed, except in pods that are stopping. */
  async deliverSecrets(): Promise<void> {
    const { plane, directory } = this.#parts;
    const secrets = await plane.list<Secret>('secrets');
    for (const { pod, isStopping } of this.#present.keys()) {
      if (!isStopping) updateSecrets(pod, secrets, join(directory, pod.metadata.uid));
    }
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.allSettled([this.#running]);
    await Promise.all(this.history.map((one) => one.kill()));
  }

  async #run(): Promise<void> {
    const { plane } = this.#parts;
    for (; !this.#isOver; await sleep(LOOK_MS)) {
      for (const pod of await plane.list<Pod>('pods')) await this.#tend(pod).catch(unlessGone);
      this.#publish(await plane.list<Service>('services'));
    }
  }

  async #tend(pod: Pod): Promise<void> {
    const { name, uid, deletionTimestamp } = pod.metadata;
    const running = this.history.find((one) => one.pod.metadata.uid === uid);
    if (running !== undefined) await this.#report(running);
    if (deletionTimestamp === undefined) {
      if (!running && pod.spec.nodeName && !this.held.has(name)) await this.#start(pod);
    } else if (!running?.container.isRunning) {
      const now = { gracePeriodSeconds: 0, preconditions: { uid } };
      await this.#parts.plane.ask('DELETE', `${IN_NAMESPACE}/pods/${name}`, now);
    } else if (!running.isStopping) void running.stop();
  }

  async #start(pod: Pod): Promise<void> {
    const { plane, network, directory } = this.#parts;
    const volumes = join(directory, pod.metadata.uid);
    const secrets = await plane.list<Secret>('secrets');
    layVolumes(pod, secrets, { volumes, claims: this.claims });
    const host = this.#freeHosts.shift()!;
    const running = new RunningPod(pod, { network, host, volumes, etc: this.#etc }, secrets);
    this.history.push(running);
    this.#present.set(running, '');
  }

  async #report(running: RunningPod): Promise<void> {
    const { name, container, isReady, host } = running;
    const { isRunning, exitCode } = container;
    const phase = isRunning ? 'Running' : exitCode === 0 ? 'Succeeded' : 'Failed';
    const status = isReady && isRunning ? 'True' : 'False';
    if ([undefined, phase + status].includes(this.#present.get(running))) return;
    this.#present.set(running, phase + status);
    if (!isRunning && this.#present.delete(running)) this.#freeHosts.push(host);
    const conditions = [{ type: 'Ready', status, lastTransitionTime: new Date().toISOString() }];
    const path = `${IN_NAMESPACE}/pods/${name}/status`;
    await this.#parts.plane.ask('PATCH', path, { status: { phase, conditions } });
  }

  #publish(services: readonly Service[]): void {
    const { names } = this.#parts;
    names.addresses.clear();
    names.services.clear();
    for (const { metadata, spec } of services) {
      const domain = `${metadata.name}.${NAMESPACE}.svc.cluster.local`;
      const pods = [...this.#present.keys()].filter(
        ({ pod, isReady }) =>
          pod.spec.subdomain === metadata.name &&
          (isReady || spec.publishNotReadyAddresses) &&
          Object.entries(spec.selector).every(
            ([key, value]) => pod.metadata.labels?.[key] === value,
          ),
      );
      names.addresses.set(
        domain,
        pods.map(({ address }) => address),
      );
      for (const { name, address } of pods) names.addresses.set(`${name}.${domain}`, [address]);
      for (const { name, port } of spec.ports) {
        const targets = pods.map((one) => ({ host: `${one.name}.${domain}`, port }));
        names.services.set(`_${name}._tcp.${domain}`, targets);
      }
    }
  }
}

/** A controller may have deleted or replaced the pod since it was listed. */
function unlessGone(error: Error): void {
  if (!/^40[49] /.test(error.message)) throw error;
}
