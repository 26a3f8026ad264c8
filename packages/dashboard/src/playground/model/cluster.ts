import type { PeerMessage } from '@bellwether/cluster/internal';
import type { ConsensusDriver } from '@bellwether/cluster/testing';
import { LIMITS } from '@bellwether/cluster/internal';
import { initialMembershipOf } from '@bellwether/cluster/testing';
import type { NodeId } from '@bellwether/raft';
import type { ProcessId } from '@bellwether/simulator/parts';
import {
  EventLog,
  Invariants,
  memberAt,
  Network,
  RandomSource,
  SimulatedNode,
  THIS_EDITION,
  disturbancesOf,
  World,
} from '@bellwether/simulator/parts';
import { type Act, isFault } from './acts.ts';
import { describeAct } from './act-text.ts';
import { Chronicle } from './chronicle.ts';
import { Client, type Confirmed } from './clients.ts';
import { Conditions } from './conditions.ts';
import { FailoverWatch } from './failover-watch.ts';
import { Flights } from './flights.ts';
import { Ledger } from './ledger.ts';
import { LogTail } from './log-tail.ts';
import { Narrator, relaysOf } from './narrator.ts';

/** One-way latency, as between cities, so that messages are visible. */
const LATENCY_MS = { min: 9, max: 12 };
const KIB = 1024;
/** Small segments, because everything is held in the page's memory. */
const STORAGE_LIMITS = { segmentBytes: 64 * KIB, writeBufferBytes: 4 * KIB };
const RETENTION = { snapshotAfterBytes: 256 * KIB, entriesKept: 1000, segmentBytes: 64 * KIB };

export const NODES = { min: 3, max: 7 } as const;
const CONFIRMED_KEPT = 400;

/** Checks the simulator's invariants, and forwards node events to the visualization. */
class Watch extends Invariants {
  onNodeEvent: (id: NodeId, driver: ConsensusDriver) => void = () => undefined;
  onMessage: (driver: ConsensusDriver, message: PeerMessage) => void = () => undefined;

  override onEvent(process: ProcessId, driver: ConsensusDriver): void {
    super.onEvent(process, driver);
    this.onNodeEvent(process.nodeId, driver);
  }

  override onSend(process: ProcessId, driver: ConsensusDriver, message: PeerMessage): void {
    super.onSend(process, driver, message);
    this.onMessage(driver, message);
  }
}

/**
 * A cluster that runs the production consensus, log and runtime in virtual time, with writing
 * clients and injected faults. The seed and the timed actions determine the whole run. Every step
 * is checked against the invariants, and a failure throws a `Violation`.
 */
export class Cluster {
  readonly nodes: readonly SimulatedNode[];
  readonly clients: readonly Client[];
  readonly conditions: Conditions;
  readonly flights = new Flights({
    network: () => this.#network,
    nowMs: () => this.nowMs,
    isFrozen: (id) => this.nodes[id - 1]?.process?.consensus.isPaused ?? false,
  });
  readonly failover = new FailoverWatch();
  readonly chronicle = new Chronicle(() => this.nowMs);
  readonly #world: World;
  readonly #network: Network;
  readonly #narrator = new Narrator(this.chronicle);
  readonly #tails = new Map<NodeId, LogTail>();
  readonly #ledgers = new Map<NodeId, Ledger>();
  #confirmed: readonly Confirmed[] = [];
  #confirmedCount = 0;

  /** @param options `seed` is an integer; `nodes` is between NODES.min and NODES.max */
  constructor({ seed, nodes }: { readonly seed: number; readonly nodes: number }) {
    const random = new RandomSource(seed);
    const log = new EventLog((line) => this.flights.onLine(line));
    const world = new World(random, log);
    const ids = Array.from({ length: nodes }, (_, at) => at + 1);
    this.#world = world;
    this.#network = new Network(world, ids);
    const watch = new Watch(disturbancesOf(world, this.#network, () => this.nodes));
    watch.onNodeEvent = (id, driver) => this.#onNodeEvent(id, driver);
    watch.onMessage = (driver, message) => {
      this.flights.onSend(message, relaysOf(driver, message.to));
      this.#narrator.onSend(message, driver);
    };
    this.nodes = ids.map((id) => this.#node(id, ids, watch));
    const latencies = random.fork('latencies');
    this.conditions = new Conditions(this.#network, this.nodes, () =>
      Math.round(latencies.range(LATENCY_MS.min, LATENCY_MS.max)),
    );
    const environment = {
      world,
      nodes: this.nodes,
      onConfirmed: (confirmed: Confirmed) => this.#onConfirmed(confirmed),
    };
    const names = nodes > 3 ? ['a', 'b', 'c'] : ['a', 'b'];
    this.clients = names.map((name, at) => new Client(name, this.nodes.at(-at)!, environment));
    for (const node of this.nodes) node.start();
    for (const client of this.clients) client.start();
  }

  get nowMs(): number {
    return this.#world.nowMs;
  }

  /** The leader with the highest term, even if no other node knows it yet. */
  get leader(): SimulatedNode | undefined {
    const leading = this.nodes.filter(({ process }) => process?.driver.core.role === 'leader');
    const termOf = (node: SimulatedNode): number => node.process?.driver.core.term ?? 0;
    return leading.sort((one, other) => termOf(other) - termOf(one))[0];
  }

  /** The most recently confirmed writes, oldest first. */
  get confirmed(): readonly Confirmed[] {
    return this.#confirmed;
  }

  /** Total number of confirmed writes. */
  get confirmedCount(): number {
    return this.#confirmedCount;
  }

  /** The path of each pair of nodes that is relayed, including both ends. */
  get detours(): readonly (readonly NodeId[])[] {
    return this.nodes.flatMap(({ id: from, process }) =>
      this.nodes.flatMap(({ id: to }) => {
        const via = process === undefined || from >= to ? [] : relaysOf(process.driver, to);
        return via.length === 0 ? [] : [[from, ...via, to]];
      }),
    );
  }

  /** Returns the end of a node's log; for a killed node, as it was at its death. */
  tail(node: NodeId): LogTail {
    let tail = this.#tails.get(node);
    if (tail === undefined) this.#tails.set(node, (tail = new LogTail()));
    return tail;
  }

  /** Returns true if the node has applied the write. */
  has(node: NodeId, write: string): boolean {
    return this.#ledgers.get(node)?.has(write) ?? false;
  }

  /** Confirmed writes that the leader lacks. Should always be empty. */
  get lost(): readonly string[] {
    const { leader } = this;
    if (leader?.process?.host.leadership?.isServing !== true) return [];
    return this.#confirmed
      .filter(({ write }) => !this.has(leader.id, write))
      .map(({ write }) => write);
  }

  /** Advances time until `untilMs`, or until `isDone` returns true. */
  run(untilMs: number, isDone: () => boolean = () => false): void {
    this.#world.run(untilMs, isDone);
  }

  /** Applies an action now, and reports it unless it has no effect. */
  act(act: Act): void {
    const { tone, text } = describeAct(act);
    if (this.#apply(act)) this.chronicle.report(tone, text, 'node' in act ? act.node : undefined);
  }

  /** Applies several actions at once, and reports them together as `text`. */
  actTogether(acts: readonly Act[], text: string): void {
    const done = acts.filter((act) => this.#apply(act));
    if (done.length > 0) this.chronicle.report(describeAct(done[0]!).tone, text);
  }

  /** Discards the events of the warm-up. */
  beginStory(): void {
    this.chronicle.clear();
    this.failover.reset();
  }

  /** Returns false if the action has no effect. */
  #apply(act: Act): boolean {
    if (!this.conditions.apply(act)) return false;
    if (act.kind === 'kill') this.#narrator.onEnded(act.node);
    if (isFault(act)) this.failover.onFault(act, this.nowMs);
    else this.failover.onRepair();
    return true;
  }

  #node(id: NodeId, ids: readonly NodeId[], observer: Invariants): SimulatedNode {
    const { electionTicksMin, electionTicksSpread, heartbeatTicks, appendBytesMax } = LIMITS;
    const { inflightMessagesMax, inflightBytesMax, uncommittedBytesMax, committedBytesMax } =
      LIMITS;
    return new SimulatedNode({
      world: this.#world,
      network: this.#network,
      config: {
        id,
        initialMembership: initialMembershipOf(ids.map(memberAt), 'founds'),
        electionTicksMin,
        electionTicksSpread,
        heartbeatTicks,
        appendBytesMax,
        inflightMessagesMax,
        inflightBytesMax,
        uncommittedBytesMax,
        committedBytesMax,
        leaseReads: false,
        priorities: new Map(),
      },
      edition: THIS_EDITION,
      tickMs: LIMITS.tickMs,
      storageLimits: STORAGE_LIMITS,
      retention: RETENTION,
      observer,
      experiments: {},
      application: { createService: () => this.#ledger(id) },
    });
  }

  #ledger(node: NodeId): Ledger {
    const ledger = new Ledger(() => {
      for (const client of this.clients) client.onApplied(node, ledger);
    });
    this.#ledgers.set(node, ledger);
    return ledger;
  }

  #onNodeEvent(id: NodeId, driver: ConsensusDriver): void {
    this.#narrator.onEvent(id, driver);
    const { role, term } = driver.core;
    this.failover.onNode(id, { role, term, isServing: driver.leadership.isServing }, this.nowMs);
    // Until the pending Ready is processed, the log may lag behind the core.
    if (driver.core.hasReady()) return;
    const tail = this.tail(id);
    tail.commitIndex = driver.core.commitIndex;
    this.#narrator.onReplaced(id, tail.update(driver.log));
    if (this.#isCalm()) this.failover.onCalm();
  }

  #isCalm(): boolean {
    return this.nodes.every(
      ({ process }) => process === undefined || process.driver.core.leaderId > 0,
    );
  }

  #onConfirmed(confirmed: Confirmed): void {
    const pauseMs = this.nowMs - (this.#confirmed.at(-1)?.atMs ?? 0);
    this.#confirmedCount += 1;
    this.#confirmed = [...this.#confirmed.slice(1 - CONFIRMED_KEPT), confirmed];
    if (!this.failover.onConfirmed(this.nowMs)) return;
    const text = `Writes resume after a pause of ${Math.round(pauseMs)} ms.`;
    this.chronicle.report('good', text);
  }
}
