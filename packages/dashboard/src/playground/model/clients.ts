import type { NodeId } from '@bellwether/raft';
import type { RandomSource, SimulatedNode, World } from '@bellwether/simulator/parts';
import type { Ledger } from './ledger.ts';

/** Delay between a write's confirmation and the next write. */
const PAUSE_MS = { min: 30, max: 90 };
/** Interval at which a client checks its node. */
const POLL_MS = 10;
/** Time after which a pending write is retried on another node. */
const RETRY_AFTER_MS = 400;
/** The shorter timeout that applies while the node has no leader. */
const LEADERLESS_MS = 100;

const encoder = new TextEncoder();

/** A confirmed write and its latency. */
export interface Confirmed {
  readonly write: string;
  readonly client: string;
  readonly atMs: number;
  readonly waitedMs: number;
}

/** Returns true if the node believes that it can accept writes. */
const serves = ({ process }: SimulatedNode): boolean =>
  process?.host.leadership?.isServing === true && !process.service.isPaused;

/** A client that writes continuously, one write at a time, through any serving node. */
export class Client {
  readonly name: string;
  readonly #world: World;
  readonly #nodes: readonly SimulatedNode[];
  readonly #random: RandomSource;
  readonly #onConfirmed: (confirmed: Confirmed) => void;
  #node: SimulatedNode;
  #process: SimulatedNode['process'];
  #count = 0;
  /** The last time at which its node had a leader. */
  #ledMs = 0;
  #waiting: { readonly write: string; readonly sinceMs: number; askedMs: number } | undefined;

  constructor(
    name: string,
    node: SimulatedNode,
    environment: {
      readonly world: World;
      readonly nodes: readonly SimulatedNode[];
      readonly onConfirmed: (confirmed: Confirmed) => void;
    },
  ) {
    this.name = name;
    this.#node = node;
    this.#world = environment.world;
    this.#nodes = environment.nodes;
    this.#onConfirmed = environment.onConfirmed;
    this.#random = environment.world.random.fork(`client ${name}`);
  }

  get nodeId(): NodeId {
    return this.#node.id;
  }

  /** The pending write. */
  get waitingFor(): string | undefined {
    return this.#waiting?.write;
  }

  /** Time since the pending write was issued. */
  get waitingMs(): number {
    return this.#waiting === undefined ? 0 : this.#world.nowMs - this.#waiting.sinceMs;
  }

  /** Starts writing once all nodes are serving. */
  start(): void {
    if (!this.#nodes.every(serves)) return this.#world.after(POLL_MS, () => this.start());
    this.#writeLater();
    return this.#check();
  }

  /** Confirms the pending write if the client's node has applied it. */
  onApplied(nodeId: NodeId, ledger: Ledger): void {
    const waiting = this.#waiting;
    if (waiting === undefined || nodeId !== this.nodeId || !ledger.has(waiting.write)) return;
    const { write, sinceMs } = waiting;
    const atMs = this.#world.nowMs;
    this.#waiting = undefined;
    this.#onConfirmed({ write, client: this.name, atMs, waitedMs: atMs - sinceMs });
    this.#writeLater();
  }

  #writeLater(): void {
    this.#world.after(this.#random.range(PAUSE_MS.min, PAUSE_MS.max), () => {
      this.#count += 1;
      const { nowMs } = this.#world;
      this.#waiting = { write: `${this.name}${this.#count}`, sinceMs: nowMs, askedMs: nowMs };
      this.#ask();
    });
  }

  #ask(): void {
    const { process } = this.#node;
    const waiting = this.#waiting;
    this.#process = process;
    if (waiting === undefined) return;
    waiting.askedMs = this.#world.nowMs;
    process?.service.run(() => process.host.propose(encoder.encode(waiting.write)));
  }

  #check(): void {
    const { nowMs } = this.#world;
    const { process } = this.#node;
    const isGone = process === undefined || process !== this.#process;
    // A frozen node cannot report that it has no leader.
    if (serves(this.#node) || process?.service.isPaused === true) this.#ledMs = nowMs;
    const isLeaderless = nowMs - this.#ledMs > LEADERLESS_MS;
    const isLate = this.#waiting !== undefined && nowMs - this.#waiting.askedMs > RETRY_AFTER_MS;
    if (this.#waiting !== undefined && (isGone || isLeaderless || isLate)) this.#moveOn();
    this.#world.after(POLL_MS, () => this.#check());
  }

  /** Switches to the next serving node, or stays if there is none. */
  #moveOn(): void {
    const at = this.#nodes.indexOf(this.#node);
    const others = [...this.#nodes.slice(at + 1), ...this.#nodes.slice(0, at)];
    const next = others.find(serves);
    if (next !== undefined) this.#node = next;
    else if (this.#node.process === this.#process) return;
    this.#ask();
  }
}
