import type { NodeStatus } from '@bellwether/cluster';
import {
  type Address,
  type Announcement,
  Formation,
  FORMATION_LIMITS,
  type FormationEnvironment,
  LIMITS,
  type ManagedNode,
  type NodePlan,
  type ProbeResult,
  type ReplicaRecord,
  statusOf,
} from '@bellwether/cluster/internal';
import type { SimulatedNode } from '../node/simulated-node.ts';
import { SimulatedThread } from '../thread.ts';
import type { Deployment } from './deployment.ts';

const WRITE_INTERVAL_MS = 400;

/** A data directory, which outlasts its replica. */
export interface Volume {
  record?: ReplicaRecord;
}

/** One process of an application: the production `Formation`, and the node that it starts. */
export class SimulatedReplica {
  readonly address: Address;
  readonly volume: Volume | undefined;
  readonly thread: SimulatedThread;
  /** The codes of the errors that its formation has reported. */
  readonly errors: string[] = [];
  /** Replicas on different sides cannot reach each other. */
  side = 0;
  record: ReplicaRecord | undefined;
  node: SimulatedNode | undefined;
  readonly #deployment: Deployment;
  #formation: Formation | undefined;

  constructor(deployment: Deployment, address: Address, volume: Volume | undefined) {
    this.#deployment = deployment;
    this.address = address;
    this.volume = volume;
    this.thread = new SimulatedThread(deployment.world, () => undefined);
  }

  get problem(): string | undefined {
    return this.#formation === undefined ? 'not started' : this.#formation.problem;
  }

  get status(): NodeStatus | undefined {
    const process = this.node?.process;
    return process && statusOf(process.driver);
  }

  /** False until its process has started, and after it has ended. */
  get isListening(): boolean {
    return this.#formation !== undefined && !this.thread.isDead;
  }

  start(afterMs: number): void {
    this.thread.post(afterMs, () => {
      const settings = { ...this.#deployment.settings, address: this.address };
      const formation = new Formation(settings, this.#environment(), this.volume?.record);
      this.#formation = formation;
      this.#every(FORMATION_LIMITS.tickMs, () => formation.isAtRest || this.#tick());
      this.#every(WRITE_INTERVAL_MS, () => this.#write());
    });
  }

  /** As on SIGTERM. */
  terminate(): void {
    this.#note('is terminated');
    this.thread.run(() => (this.#formation ? this.#formation.leave() : this.kill()));
  }

  kill(): void {
    if (this.thread.isDead) return;
    this.#note('exits');
    this.thread.kill();
    this.#stopNode();
    this.#deployment.onEnded(this);
  }

  /** Stops all threads of the process for a while. */
  freeze(durationMs: number): void {
    const process = this.node?.process;
    const threads = [this.thread, ...(process ? [process.consensus, process.service] : [])];
    for (const thread of threads) thread.pause();
    this.#deployment.world.after(durationMs, () => threads.forEach((thread) => thread.resume()));
  }

  onProbe(request: Announcement): Announcement {
    return this.#formation!.onProbe(request);
  }

  #tick(): void {
    this.#formation!.tick();
    if (this.#formation!.hasLeft) this.kill();
  }

  #environment(): FormationEnvironment {
    const deployment = this.#deployment;
    const { world, random } = deployment;
    return {
      nowMs: () => world.nowMs,
      newNodeId: () => deployment.newNodeId(),
      newClusterId: () => deployment.newClusterId(),
      lookUp: (onDone) => this.thread.post(random.range(0, 50), () => onDone(deployment.lookUp())),
      probe: (address, request, onDone) => this.#probe(address, request, onDone),
      startNode: (plan, onDone) => {
        this.#stopNode();
        this.record = plan;
        if (this.volume !== undefined) this.volume.record = plan;
        this.thread.post(random.range(50, 400), () => onDone(this.#startNode(plan)));
      },
      stopNode: () => {
        this.#stopNode();
        this.record = undefined;
      },
      onEvent: (text) => deployment.onEvent(this, text),
      onError: ({ code, message }) => {
        this.errors.push(code);
        this.#note(`reports ${code}: ${message}`);
      },
    };
  }

  #probe(address: Address, request: Announcement, onDone: (result: ProbeResult) => void): void {
    const { world, random } = this.#deployment;
    let isSettled = false;
    const settle = (result: ProbeResult): void => {
      if (!isSettled) onDone(result);
      isSettled = true;
    };
    const reply = (result: ProbeResult): void =>
      this.thread.post(random.range(1, 30), () => settle(result));
    this.thread.post(FORMATION_LIMITS.probeTimeoutMs, () => settle('silent'));
    world.after(random.range(1, 30), () => {
      const target = this.#deployment.reach(this, address);
      if (target === 'refused') reply(target);
      else target?.thread.run(() => reply(target.onProbe(request)));
    });
  }

  #startNode(plan: NodePlan): ManagedNode {
    const node = this.#deployment.startNode(plan);
    const { driver, host, service } = node.process!;
    this.node = node;
    this.#deployment.applySides();
    const managed = {
      status: statusOf(driver),
      changeMembers: (change) => service.run(() => host.changeMembers(change)),
      // The simulated transport connects nodes by id.
      setAddresses: () => undefined,
      onCrashed: (id) => this.#deployment.onTakenForCrashed(id),
    } satisfies ManagedNode;
    this.#every(LIMITS.statusIntervalMs, () => {
      if (this.node !== node) return;
      managed.status = statusOf(driver);
      this.#tick();
    });
    return managed;
  }

  #stopNode(): void {
    if (this.node?.process !== undefined) this.node.crash('kill');
    this.node = undefined;
  }

  #write(): void {
    const process = this.node?.process;
    if (process === undefined || this.problem !== undefined) return;
    const payload = Buffer.from(`${this.address.host} ${this.#deployment.world.nowMs}`);
    process.service.run(() => process.host.propose(payload));
  }

  #every(intervalMs: number, action: () => void): void {
    this.thread.post(intervalMs, () => {
      action();
      this.#every(intervalMs, action);
    });
  }

  #note(text: string): void {
    this.#deployment.world.note(`${this.address.host} ${text}`);
  }
}
