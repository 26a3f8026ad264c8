/* A model of several supervisors: real deciders, with a lock, stale views, guards and programs. */
import { expect } from 'vitest';
import { Decider } from '../../src/run/decisions/decider.ts';
import type { Effect, RunEvent, View } from '../../src/run/decisions/events.ts';
import type { Standing } from '../../src/run/decisions/standing.ts';
import type { Extensions } from '../../src/run/settings.ts';

const LEASE_MS = 6_000;
const TIMES = { startTimeoutMs: 20_000, drainTimeoutMs: 15_000, stopTimeoutMs: 10_000 };

/** `stubborn` works, but ignores its stop signal and never finishes its requests. */
export type Release = 'good' | 'crashes' | 'hangs' | 'stubborn';

export interface Start {
  readonly node: number;
  readonly atMs: number;
}

/** One process of a supervisor. */
export class Node {
  readonly decider: Decider;
  published: Standing | undefined;
  /** It may believe that it has the lock after the lock has passed on. */
  tenure: number | undefined;
  hasProgram = false;
  /** Its program has processes, which do not run. */
  isFrozen = false;
  /** The lock's queue has it for the sake of that program. */
  isReclaiming = false;
  /** The time that it needs to get the latest data. */
  lagMs = 0;
  /** See `ReplicaData`. */
  currentAt = 0;
  /** Rises with each start and termination, which outdates the events of earlier ones. */
  epoch = 0;
  isStopping = false;
  isEnded = false;
  isAsked = false;
  exitCode: number | undefined;
  cutSinceMs: number | undefined;
  /** Its messages to the cluster, which arrive in order. */
  outbox: (() => void)[] = [];
  tickMs = Infinity;
  readonly index: number;
  readonly id: string;
  readonly release: Release;

  constructor(
    index: number,
    id: string,
    release: Release,
    more: Extensions & { isAlone: boolean },
  ) {
    [this.index, this.id, this.release] = [index, id, release];
    this.decider = new Decider({ ...TIMES, id, ...more });
  }
}

export class World {
  readonly nodes: Node[] = [];
  readonly starts: Start[] = [];
  nowMs = 0;
  stayingMin = 1;
  hasData = false;
  /** For the nodes that join from now on. */
  extensions: Extensions = {};
  readonly #delayMs: () => number;
  readonly #isAlone: boolean;
  readonly #standings = new Map<Node, Standing>();
  #members: Node[] = [];
  /** The first has the lock. */
  #queue: Node[] = [];
  #granted: Node | undefined;
  #tenures = 0;
  #processes = 0;
  /** The record: the latest tenure that has started or continued the program, and its node. */
  #record: { readonly tenure: number; readonly node: Node } | undefined;
  /** Until then, the others wait for the record's node if it is absent. */
  #returnMs = 0;
  #switchover: View['switchover'];
  #agenda: { readonly atMs: number; readonly action: () => void }[] = [];

  /** @param delayMs the time of the next message */
  constructor(releases: readonly Release[], delayMs: () => number = () => 5) {
    this.#delayMs = delayMs;
    this.#isAlone = releases.length === 1;
    releases.forEach((release, index) => this.join(index, release));
  }

  get active(): Node | undefined {
    return this.nodes.find((it) => it.hasProgram && it.decider.standing.stage === 'running');
  }

  run(durationMs: number): this {
    const endMs = this.nowMs + durationMs;
    for (let steps = 0; (this.#agenda[0]?.atMs ?? Infinity) <= endMs; steps++) {
      // Five replicas that try a bad release by turns take about 15 steps a second.
      if (steps > 100_000 + durationMs / 100) throw new Error('the supervisors never come to rest');
      const { atMs, action } = this.#agenda.shift()!;
      this.nowMs = atMs;
      action();
    }
    this.nowMs = endMs;
    return this;
  }

  join(index: number, release: Release): void {
    if (this.nodes[index]?.isEnded === false) return;
    const node = new Node(index, `p${(this.#processes += 1)}`, release, {
      ...this.extensions,
      isAlone: this.#isAlone,
    });
    this.nodes[index] = node;
    this.#send(node, () => this.#enter(node, node.decider.standing));
  }

  signal(index: number): void {
    const node = this.nodes[index]!;
    const type = node.isAsked ? 'force' : 'stop';
    node.isAsked = true;
    this.#step(node, { type });
  }

  /** Its guard ends its program at once. */
  kill(index: number): void {
    const node = this.nodes[index]!;
    if (node.isEnded) return;
    node.hasProgram = node.isFrozen = false;
    node.isEnded = true;
    this.#after(1.07 * LEASE_MS, () => this.#expel(node));
  }

  crashProgram(index: number): void {
    const node = this.nodes[index]!;
    if (node.hasProgram) this.#crash(node);
  }

  /** Its program fails its checks. */
  fail(index: number): void {
    this.#step(this.nodes[index]!, { type: 'failed', failure: { message: 'hangs', exitCode: 1 } });
  }

  cut(index: number, durationMs: number): void {
    const node = this.nodes[index]!;
    if (node.isEnded || node.cutSinceMs !== undefined) return;
    node.cutSinceMs = this.nowMs;
    const during = (delayMs: number, action: () => void): void =>
      void (delayMs < durationMs && this.#after(delayMs, action));
    during(LEASE_MS, () => {
      node.isFrozen = node.hasProgram;
      this.#step(node, { type: 'expiring' });
      if (node.hasProgram && node.isStopping) this.#crash(node);
      const view = {
        candidates: [],
        isIncomplete: true,
        isConnected: false,
        stayingMin: this.stayingMin,
      };
      this.#step(node, { type: 'view', view });
    });
    during(1.07 * LEASE_MS, () => this.#expel(node));
    this.#after(durationMs, () => {
      node.cutSinceMs = undefined;
      for (const action of node.outbox.splice(0)) action();
      this.#enter(node, node.decider.standing);
    });
  }

  /** Cuts all nodes off. The last holder returns `laterMs` after the others. */
  outage(durationMs: number, laterMs = 0): void {
    for (const it of this.nodes)
      this.cut(it.index, durationMs + (it === this.#record?.node ? laterMs : 0));
    if (durationMs <= LEASE_MS) return;
    this.#returnMs = Math.max(this.#returnMs, this.nowMs + durationMs + LEASE_MS);
    this.#after(durationMs + LEASE_MS, () => this.#broadcast());
  }

  setObstacle(index: number, isThere: boolean): void {
    const obstacle = isThere
      ? { name: 'dataCopying', what: 'is copying', advice: 'wait' }
      : undefined;
    this.#step(this.nodes[index]!, { type: 'data', obstacle });
  }

  setDiskFull(index: number, isFull: boolean): void {
    this.#step(this.nodes[index]!, { type: 'disk', hasFault: isFull });
  }

  switchOver(index: number): void {
    const tenure = this.#granted?.tenure;
    if (tenure === undefined) return;
    this.#switchover = { tenure, to: this.nodes[index]!.id };
    this.#broadcast();
  }

  #step(node: Node, event: RunEvent): void {
    if (node.isEnded) return;
    for (const effect of node.decider.step(event, this.nowMs)) this.#perform(node, effect);
    const { dueMs, standing } = node.decider;
    if (dueMs <= this.nowMs) throw new Error('a tick is due at once');
    if (dueMs !== node.tickMs && dueMs < Infinity)
      this.#after(dueMs - this.nowMs, () => this.#step(node, { type: 'tick' }));
    node.tickMs = dueMs;
    if (JSON.stringify(standing) === JSON.stringify(node.published) || node.isEnded) return;
    node.published = standing;
    this.#send(node, () => this.#members.includes(node) && this.#enter(node, standing));
  }

  #perform(node: Node, effect: Effect): void {
    const { epoch } = node;
    switch (effect.type) {
      case 'acquire':
        return this.#send(node, () => this.#enqueue(node));
      case 'withdraw':
        return this.#send(node, () => node.tenure === undefined && this.#dequeue(node));
      case 'start':
        return this.#start(node, effect.timeoutMs);
      case 'reclaim':
        expect(node.isFrozen, 'a program runs without its lease').toBe(true);
        node.isReclaiming = true;
        return this.#send(node, () => {
          this.#dequeue(node);
          if (node.isReclaiming) this.#enqueue(node);
        });
      case 'drain':
      case 'settle':
        if (node.release === 'stubborn') return;
        return this.#after(20, () => node.epoch === epoch && this.#step(node, { type: 'drained' }));
      case 'terminate':
        node.epoch += 1;
        node.isStopping = true;
        node.isReclaiming = false;
        if (node.release !== 'stubborn' || !node.hasProgram || node.isFrozen) this.#end(node, 0);
        return;
      case 'kill':
        return this.#end(node, 137);
      case 'release':
        expect(node.hasProgram, 'a lock is released while its program runs').toBe(false);
        this.#send(node, () => this.#dequeue(node));
        return this.#after(this.#delayMs(), () => {
          node.tenure = undefined;
          this.#step(node, { type: 'released' });
        });
      case 'exit':
        expect(node.hasProgram, 'a supervisor leaves its program behind').toBe(false);
        expect(node.isAsked || this.#isAlone, 'the program has cost a vote').toBe(true);
        node.exitCode = effect.exitCode;
        node.isEnded = true;
        return this.#after(this.#delayMs(), () => this.#expel(node));
      default:
        effect.type satisfies 'backOff';
    }
  }

  #start(node: Node, timeoutMs: number): void {
    const epoch = (node.epoch += 1);
    const later = (delayMs: number, action: () => void): void =>
      this.#after(delayMs, () => node.epoch === epoch && !node.isEnded && action());
    expect(node.tenure, 'a start without the lock').toBeDefined();
    // The write for the token needs a majority, and the lock.
    this.#send(node, () => {
      if (node.epoch !== epoch || node.isEnded || this.#granted !== node) return;
      this.#expectNoInstance();
      [node.hasProgram, node.isFrozen] = [true, false];
      this.starts.push({ node: node.index, atMs: this.nowMs });
      this.#record = { tenure: node.tenure!, node };
      this.#step(node, { type: 'started', token: this.starts.length });
      const failure = { message: 'was not ready', exitCode: 1, isTimeout: true };
      if (node.release === 'crashes') later(100, () => this.#crash(node));
      else if (node.release === 'hangs')
        later(timeoutMs, () => this.#step(node, { type: 'failed', failure }));
      else later(100, () => node.hasProgram && this.#step(node, { type: 'ready' }));
    });
  }

  #expectNoInstance(): void {
    const running = this.nodes.filter((it) => it.hasProgram && !it.isFrozen);
    expect(running.map(({ id }) => id)).toEqual([]);
  }

  #continue(node: Node, tenure: number): void {
    node.isReclaiming = false;
    if (this.#record?.node !== node) return this.#step(node, { type: 'replaced' });
    this.#expectNoInstance();
    expect(this.starts.at(-1)?.node ?? node.index, 'the latest start').toBe(node.index);
    this.#record = { tenure, node };
    [node.tenure, node.isFrozen] = [tenure, false];
    this.#switchover &&= { ...this.#switchover, tenure };
    this.#step(node, { type: 'continued', tenure });
  }

  #crash(node: Node): void {
    node.hasProgram = false;
    if (node.isStopping) this.#end(node, 137);
    else this.#step(node, { type: 'failed', failure: { message: 'crashed', exitCode: 3 } });
  }

  #end(node: Node, exitCode: number): void {
    const { epoch } = node;
    this.#after(10, () => {
      if (!node.isStopping || node.epoch !== epoch) return;
      node.hasProgram = node.isStopping = false;
      this.#step(node, { type: 'ended', exitCode });
    });
  }

  #enqueue(node: Node): void {
    if (!this.#queue.includes(node) && !node.isEnded) this.#queue.push(node);
    this.#grant();
  }

  #dequeue(node: Node): void {
    this.#queue = this.#queue.filter((it) => it !== node);
    if (this.#granted === node) this.#granted = undefined;
    this.#grant();
  }

  /** A node that is cut off learns of its lock when it is back. */
  #grant(): void {
    const [first] = this.#queue;
    if (this.#granted || !first || first.isEnded || first.cutSinceMs !== undefined) return;
    if (first.isReclaiming) return this.#continue((this.#granted = first), (this.#tenures += 1));
    if (first.tenure !== undefined) return this.#after(1, () => this.#grant());
    this.#granted = first;
    first.tenure = this.#tenures += 1;
    this.#switchover = undefined;
    this.#step(first, { type: 'acquired', tenure: first.tenure });
  }

  #enter(node: Node, standing: Standing): void {
    if (node.isEnded) return;
    if (!this.#members.includes(node)) this.#members.push(node);
    this.#standings.set(node, standing);
    if (standing.awaitsSuccessor)
      for (const it of this.nodes) if (it !== node) this.#catchUp(it, standing.tenure!);
    this.#broadcast();
    this.#grant();
  }

  #catchUp(node: Node, tenure: number): void {
    this.#after(node.lagMs, () => {
      node.currentAt = Math.max(node.currentAt, tenure);
      this.#broadcast();
    });
  }

  /** A request for the lock outlasts its session. */
  #expel(node: Node): void {
    const wasWaiting = this.#queue.includes(node) && this.#granted !== node;
    this.#members = this.#members.filter((it) => it !== node);
    this.#dequeue(node);
    if (wasWaiting && !node.isEnded) node.outbox.unshift(() => this.#enqueue(node));
    this.#broadcast();
  }

  #broadcast(): void {
    for (const node of this.#members) {
      this.#after(this.#delayMs(), () => {
        if (node.cutSinceMs !== undefined) return;
        const record = this.#record;
        const candidates = this.#members.map((it) => {
          const isBehind = this.hasData && it.currentAt !== record?.tenure;
          return { ...this.#standings.get(it)!, id: it.id, isBehind };
        });
        const isAbsent = record !== undefined && !this.#members.includes(record.node);
        const isIncomplete = isAbsent && this.nowMs < this.#returnMs;
        const [switchover, stayingMin] = [this.#switchover, this.stayingMin];
        const view = { candidates, switchover, isIncomplete, isConnected: true, stayingMin };
        this.#step(node, { type: 'view', view });
        if (node.isFrozen && record?.node !== node) this.#step(node, { type: 'replaced' });
      });
    }
  }

  #send(node: Node, action: () => unknown): void {
    node.outbox.push(() => void action());
    this.#after(this.#delayMs(), () => node.cutSinceMs === undefined && node.outbox.shift()?.());
  }

  #after(delayMs: number, action: () => unknown): void {
    const atMs = this.nowMs + delayMs;
    const at = this.#agenda.findLastIndex((it) => it.atMs <= atMs) + 1;
    this.#agenda.splice(at, 0, { atMs, action: () => void action() });
  }
}
