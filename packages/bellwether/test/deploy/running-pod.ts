import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Network, signalProcess } from '@bellwether/testbed';
import { ENTRYPOINT, IMAGE_ROOT, IMAGE_VARIABLES, RUN_CONTAINER } from '../interop/image.ts';
import { ServerProcess } from '../interop/server-process.ts';
import type { Pod, Probe, Secret } from './objects.ts';
import { variablesOf } from './pod-files.ts';
import { type Ended, runTool } from './tools.ts';

export interface PodPlace {
  readonly network: Network;
  readonly host: number;
  readonly volumes: string;
  readonly etc: string;
}

/**
 * The container of one pod, with its probes and hook. It is never restarted: any reason to restart
 * it is a bug.
 */
export class RunningPod {
  readonly pod: Pod;
  readonly host: number;
  readonly address: string;
  readonly container: ServerProcess;
  readonly flaws: string[] = [];
  isReady = false;
  isStopping = false;
  preStop: Ended | undefined;
  readonly #variables: readonly string[];

  constructor(pod: Pod, { network, host, volumes, etc }: PodPlace, secrets: readonly Secret[]) {
    this.pod = pod;
    this.host = host;
    this.address = network.addressOf(host);
    this.#variables = [...IMAGE_VARIABLES, ...variablesOf(pod, secrets)];
    const { command = ENTRYPOINT } = pod.spec.containers[0];
    const args = [IMAGE_ROOT!, volumes, etc, this.name, ...this.#variables, ...command];
    this.container = new ServerProcess(network.commandOn(host, [RUN_CONTAINER, ...args]));
    void this.#probe();
  }

  get name(): string {
    return this.pod.metadata.name;
  }

  /** As kubectl exec. */
  exec(...command: readonly string[]): Promise<Ended> {
    const enter = [`--target=${this.#firstProcess}`, '--mount', '--uts', '--net', '--pid'];
    const as = ['--root', '--wd', '--setuid=1000', '--setgid=1000', '/usr/bin/env', '-i'];
    return runTool(['nsenter', ...enter, ...as, ...this.#variables, ...command]);
  }

  /** The hook, then SIGTERM, and SIGKILL when the grace period is over. */
  async stop(): Promise<void> {
    this.isStopping = true;
    if (!this.container.isRunning) return;
    const { containers, terminationGracePeriodSeconds } = this.pod.spec;
    const timer = setTimeout(() => {
      this.flaws.push(`${this.name} outlived its grace period`);
      void this.container.end('SIGKILL');
    }, terminationGracePeriodSeconds * 1_000);
    const hook = containers[0].lifecycle?.preStop.exec.command;
    if (hook !== undefined) this.preStop = await this.exec(...hook);
    if (this.container.isRunning) signalProcess(this.#firstProcess, 'SIGTERM');
    await this.container.waitForEnd();
    clearTimeout(timer);
  }

  /** All processes of a container end with its first. */
  async kill(): Promise<void> {
    if (this.container.isRunning) signalProcess(this.#firstProcess, 'SIGKILL');
    await this.container.waitForEnd();
  }

  get #firstProcess(): number {
    const pid = this.container.pid!;
    return Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'), 10) || pid;
  }

  async #probe(): Promise<void> {
    const { startupProbe, livenessProbe, readinessProbe } = this.pod.spec.containers[0];
    for await (const isUp of this.#verdicts(startupProbe)) {
      if (!isUp) this.flaws.push(`${this.name} failed its startup probe`);
      break;
    }
    const watchLife = async (): Promise<void> => {
      for await (const isAlive of this.#verdicts(livenessProbe)) {
        if (!isAlive) this.flaws.push(`${this.name} failed its liveness probe`);
      }
    };
    void watchLife();
    for await (const isReady of this.#verdicts(readinessProbe)) this.isReady = isReady;
  }

  /** Each success, and each failure from the threshold on. */
  async *#verdicts(probe: Probe | undefined): AsyncGenerator<boolean> {
    if (probe === undefined) return;
    const { httpGet, periodSeconds, timeoutSeconds, failureThreshold } = probe;
    const port = this.pod.spec.containers[0].ports?.find(({ name }) => name === httpGet.port);
    const url = `http://${this.address}:${port?.containerPort}${httpGet.path}`;
    for (let failures = 0; this.container.isRunning; await sleep(periodSeconds * 1_000)) {
      const signal = AbortSignal.timeout(timeoutSeconds * 1_000);
      const response = await fetch(url, { signal }).catch(() => undefined);
      failures = response?.ok ? 0 : failures + 1;
      if (failures === 0 || failures >= failureThreshold) yield failures === 0;
    }
  }
}
