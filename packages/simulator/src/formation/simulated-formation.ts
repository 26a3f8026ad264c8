import {
  type Address,
  type Announcement,
  Formation,
  FORMATION_LIMITS,
  type FormationEnvironment,
  type FormationSettings,
  type NodePlan,
  type ProbeResult,
  type RunningNode,
  hasBootstrapped,
} from '@bellwether/cluster/internal';
import type { Deployment } from './deployment.ts';
import type { SimulatedReplica } from './simulated-replica.ts';

/** How a program runs its node. */
export interface NodeControl {
  readonly settings?: Partial<FormationSettings>;
  startNode(plan: NodePlan, onDone: (node: RunningNode) => void): void;
  stopNode(): void;
}

/** The counterpart of `DiscoveredNode`: the production `Formation` in a simulated environment. */
export class SimulatedFormation {
  /** The codes of the errors that it has reported. */
  readonly errors: string[] = [];
  /** The same errors, each with its message. */
  readonly messages: string[] = [];
  failure: Error | undefined;
  /** True once its port is closed. */
  isClosed = false;
  readonly #deployment: Deployment;
  readonly #replica: SimulatedReplica;
  readonly #control: NodeControl;
  readonly #formation: Formation;
  readonly #waits = new Set<() => void>();
  #isTickPlanned = false;

  constructor(deployment: Deployment, replica: SimulatedReplica, control: NodeControl) {
    this.#deployment = deployment;
    this.#replica = replica;
    this.#control = control;
    const { address, volume, settings: own } = replica.pod;
    const siblings = deployment.site.siblingsOf(address);
    const settings = {
      ...deployment.settings,
      ...control.settings,
      ...own,
      address,
      siblings,
      get storedCluster() {
        return deployment.site.storedClusterOn(address.host);
      },
    };
    this.#formation = new Formation(settings, this.#environment(), volume?.record);
    this.#planTick();
  }

  get problem(): string | undefined {
    return this.failure?.message ?? this.#formation.problem;
  }

  onProbe(request: Announcement): ProbeResult {
    this.#planTick();
    return this.isClosed ? 'silent' : this.#formation.onProbe(request);
  }

  /** Also calls back when this object closes. */
  when(isDone: () => boolean, onDone: () => void): void {
    const check = (): void => {
      if (!this.isClosed && !isDone()) return;
      this.#waits.delete(check);
      onDone();
    };
    this.#waits.add(check);
    check();
  }

  leave(onLeft: () => void): void {
    this.#formation.leave(this.#deployment.site.storedIdsOn(this.#replica.pod.address.host));
    this.#tick();
    this.when(
      () => this.#formation.hasLeft,
      () => {
        this.isClosed = true;
        onLeft();
      },
    );
  }

  fail(error: Error): void {
    if (!this.#replica.hasFailingDisk) throw error;
    this.failure = error;
    this.isClosed = true;
    for (const check of this.#waits) check();
  }

  #tick(): void {
    if (this.isClosed) return;
    this.#formation.tick();
    if (this.problem === undefined)
      this.#deployment.succession?.onReady(this.#replica.name, this.#replica.cluster);
    for (const check of this.#waits) check();
    if (!this.#formation.isAtRest) this.#planTick();
  }

  #planTick(): void {
    if (this.#isTickPlanned) return;
    this.#isTickPlanned = true;
    this.#replica.thread.post(FORMATION_LIMITS.tickMs, () => {
      this.#isTickPlanned = false;
      this.#tick();
    });
  }

  #environment(): FormationEnvironment {
    const [deployment, replica] = [this.#deployment, this.#replica];
    const { random, site } = deployment;
    return {
      witness: deployment.witness?.portOf(replica),
      nowMs: () => replica.clock.nowMs(),
      newNodeId: () => deployment.newNodeId(),
      newClusterId: () => deployment.newClusterId(),
      lookUp: (onDone) =>
        replica.thread.post(random.range(0, 50), () => onDone(site.lookUp(replica.pod))),
      probe: (address, request, onDone) => this.#probe(address, request, onDone),
      startNode: (plan, onDone) => {
        deployment.onPlan(plan);
        replica.stopNode();
        replica.plan = plan;
        const { volume } = replica.pod;
        if (volume !== undefined) volume.record = plan;
        const onStarted = (node: RunningNode): void => {
          node.watchStatus(() => this.#tick());
          if (volume === undefined || plan.start === 'joins') return onDone(node);
          this.when(
            () => hasBootstrapped(node.status),
            () => {
              if (!this.isClosed && !deployment.witness)
                volume.record = { ...plan, start: 'joins' };
              onDone(node);
            },
          );
        };
        replica.thread.post(random.range(50, 400), () => this.#control.startNode(plan, onStarted));
      },
      establish: (onDone) => {
        const { volume } = replica.pod;
        if (volume?.record) volume.record = { ...volume.record, start: 'joins' };
        onDone();
      },
      stopNode: () => {
        this.#control.stopNode();
        replica.plan = undefined;
      },
      onEvent: (text) => deployment.onEvent(replica, text),
      onError: ({ code, message }) => {
        this.errors.push(code);
        this.messages.push(`${code}: ${message}`);
        if (code === 'CLUSTER_RESTARTED') deployment.succession?.onExplained();
        replica.note(`reports ${code}: ${message}`);
      },
    };
  }

  #probe(address: Address, request: Announcement, onDone: (result: ProbeResult) => void): void {
    const { world, random, site } = this.#deployment;
    const { thread, pod } = this.#replica;
    let isSettled = false;
    const settle = (result: ProbeResult): void => {
      if (!isSettled) onDone(result);
      isSettled = true;
    };
    const reply = (result: ProbeResult): void =>
      thread.post(random.range(1, 30), () => settle(result));
    world.after(random.range(1, 30), () => {
      const target = site.reach(pod, address);
      if (typeof target === 'string') return reply(target);
      thread.post(FORMATION_LIMITS.probeTimeoutMs, () => settle('silent'));
      target?.thread.run(() => reply(target.formation!.onProbe(request)));
    });
  }
}
