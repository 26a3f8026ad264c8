import { isClusterError } from '@bellwether/cluster';
import type { Consensus } from '@bellwether/cluster/internal';
import { statusOf, type ConsensusDriver } from '@bellwether/cluster/testing';
import type { NodeId, RaftConfig } from '@bellwether/raft';
import { StorageError, type Log } from '@bellwether/storage';
import type { ServicePlace } from '../application.ts';
import type { EventLoops } from '../event-loops.ts';
import { THIS_EDITION } from '../network/edition.ts';
import { Network } from '../network/network.ts';
import { DATA_DIRECTORY } from '../node/disk.ts';
import type { Observer, ProcessId } from '../node/observer.ts';
import { SimulatedNode } from '../node/simulated-node.ts';
import type { RandomSource } from '../random.ts';
import { memberAt, type ClusterSettings } from '../settings.ts';
import { LedgerService } from './ledger-service.ts';
import { LedgerFiles, type LedgerWatch } from './ledger.ts';
import type { WriteTree } from './write-tree.ts';

const DEFAULT_GROUP = 0;
const PENDING_MAX = 30;
const OPEN_MS_MAX = 120;
/** Keeps the nodes of a clone apart from those of its source in a WriteTree. */
const OF_CLONE = 100;

export interface LedgerClusterOptions {
  readonly loops: EventLoops;
  readonly settings: ClusterSettings;
  readonly configOf: (id: NodeId) => RaftConfig;
  readonly isDurable: boolean;
  /** Of the default group, and of each named one. */
  readonly trees: readonly WriteTree[];
  readonly isClone?: boolean;
}

interface Replica {
  readonly node: SimulatedNode;
  readonly driver: ConsensusDriver;
  readonly service: LedgerService;
}

/** The only member has lost its state, and refuses to start. Only a spoiled disk explains that. */
class OnlyCopyLost extends StorageError {
  constructor(error: Error) {
    super('filesLost', DATA_DIRECTORY, 0, error.message);
  }
}

/** Nodes that run a ledger in each group, on a network of their own. */
export class LedgerCluster {
  readonly network: Network;
  readonly nodes: readonly SimulatedNode[];
  acknowledged = 0;
  readonly #options: LedgerClusterOptions;
  readonly #random: RandomSource;
  /** By node and group: the disk on which it last started, and the log that it found. */
  readonly #starts = new Map<string, { disk: object; commit: number; last: number }>();
  #opening = DEFAULT_GROUP;
  #proposed = 0;

  constructor(options: LedgerClusterOptions) {
    const { loops, settings, isClone } = options;
    this.#options = options;
    this.#random = loops.world.random.fork(isClone ? 'clone' : 'source');
    this.network = new Network(loops.world, settings.nodeIds);
    this.nodes = settings.nodeIds.map((id) => this.#createNode(id));
    this.#openGroups();
  }

  addressOf(id: NodeId): ReturnType<typeof memberAt> {
    return this.#options.isClone ? { ...memberAt(id), host: `clone${id}` } : memberAt(id);
  }

  /** Sends writes to each group through that node. */
  write(node: SimulatedNode, count: number): void {
    const { trees, settings } = this.#options;
    const waiter = { resolve: () => void (this.acknowledged += 1), reject: () => undefined };
    // In an event of its own, so that the promises of two nodes never settle together.
    node.process?.service.post(0, () => {
      for (const { service } of trees.flatMap((_, group) => this.#replicaOn(node, group) ?? [])) {
        for (let left = count; left > 0 && service.pendingProposals < PENDING_MAX; left -= 1) {
          const text = `${this.addressOf(node.id).host}/${(this.#proposed += 1)}`;
          const length = this.#random.below(settings.payloadBytesMax);
          service.propose(Buffer.from(text.padEnd(length)), undefined, waiter);
        }
      }
    });
  }

  /** True if a node says that it needs an operator. */
  get isBlocked(): boolean {
    const { trees } = this.#options;
    return this.#isOnlyCopyLost || trees.some((_, at) => this.#replicasOf(at).some(isBlocked));
  }

  get #isOnlyCopyLost(): boolean {
    return this.nodes.some(({ refusal }) => refusal instanceof OnlyCopyLost);
  }

  /**
   * Describes the groups that have not converged.
   *
   * @param mayHalt if true, nodes may stay out, provided that the reason is reported
   */
  whatIsStuck(mayHalt: boolean): string[] {
    const able = this.nodes.filter(({ refusal }) => refusal === undefined);
    const isNodeBlocked = this.#isOnlyCopyLost || this.#replicasOf(DEFAULT_GROUP).some(isBlocked);
    return this.#options.trees.flatMap((tree, group) => {
      const replicas = this.#replicasOf(group);
      const serving = replicas.filter(({ driver }) => driver.leadership.isServing);
      const [first = 0, ...others] = serving.map(({ service }) => service.ledger.state);
      const agree = others.every((it) => it === first || tree.isUndetectable(first, it));
      const isIdle = serving.every(({ service }) => service.pendingProposals === 0);
      const isExcused = mayHalt && (isNodeBlocked || replicas.some(isBlocked));
      if (agree && isIdle && (serving.length === able.length || isExcused)) return [];
      return replicas.map(({ node, driver, service }) => {
        const { term, leaderId, commitIndex, lastIndex } = driver.core;
        const log = `t${term} leader ${leaderId} commit ${commitIndex} of ${lastIndex}`;
        const state = `state ${service.digest()}, ${service.pendingProposals} pending`;
        return `group ${group} on node ${node.id}: ${log}, ${state}; ${repairOf(driver)?.message ?? ''}`;
      });
    });
  }

  #replicasOf(group: number): Replica[] {
    return this.nodes.flatMap((node) => this.#replicaOn(node, group) ?? []);
  }

  #replicaOn(node: SimulatedNode, group: number): Replica | undefined {
    const { process } = node;
    const named = process?.groups?.replicas.get(group);
    const driver = group === DEFAULT_GROUP ? process?.driver : named?.group.driver;
    const host = group === DEFAULT_GROUP ? process?.host : named?.service;
    return driver && host && { node, driver, service: host.service as LedgerService };
  }

  #createNode(id: NodeId): SimulatedNode {
    const { loops, settings, configOf, isDurable } = this.#options;
    const { world } = loops;
    const node: SimulatedNode = new SimulatedNode({
      ...settings,
      hasZones: false,
      world,
      random: this.#random.fork(`node ${id}`),
      network: this.network,
      config: configOf(id),
      edition: THIS_EDITION,
      bootstrap: () => 'all',
      observer: this.#observerOf(DEFAULT_GROUP),
      experiments: {},
      driver: {
        isDurable,
        seeds: settings.nodeIds.map((it) => this.addressOf(it)),
        onEvent: (text) => world.note(`${this.addressOf(id).host}: ${text}`),
      },
      onServiceWork: () => (loops.running = { thread: node.process!.service, clock: node.clock }),
      application: {
        hasGroups: true,
        createService: (place, consensus) => this.#createService(node, place, consensus!),
      },
    });
    return node;
  }

  #createService(node: SimulatedNode, place: ServicePlace, consensus: Consensus): LedgerService {
    const group = this.#opening;
    const tree = this.#options.trees[group]!;
    let hasOpened = false;
    const watch: LedgerWatch = {
      after: (parent, index, text) => tree.after(parent, index, text),
      onState: (state) => tree.onState(this.#nameOf(node.id), state),
      onOpened: (state, index) => {
        const { commit, last } = this.#starts.get(`${node.id} ${group}`)!;
        if (!hasOpened && index <= last) tree.onOpened(state, commit);
        hasOpened = true;
      },
    };
    const { fileSystem } = node.disk;
    const files = this.#options.isDurable ? new LedgerFiles(fileSystem, group) : undefined;
    const onFatal = (error: Error): void =>
      place.thread.post(0, () =>
        node.process?.consensus.run(() => {
          const isAlone = this.#replicaOn(node, group)?.driver.hasPeers === false;
          if (isAlone && isClusterError(error, 'STATE_DAMAGED')) throw new OnlyCopyLost(error);
          throw error.cause ?? error;
        }),
      );
    // Simulated nodes send no periodic reports.
    const get = (): Consensus['status'] => statusOf(this.#replicaOn(node, group)!.driver);
    Object.defineProperty(consensus, 'status', { get });
    return new LedgerService({ place, consensus, watch, files, onFatal });
  }

  #nameOf(id: NodeId): NodeId {
    return this.#options.isClone ? OF_CLONE + id : id;
  }

  /** Raft's invariants do not hold for disks that go back in time, so only starts are watched. */
  #observerOf(group: number): Observer {
    const onStarted = ({ nodeId }: ProcessId, log: Log): void => {
      const disk = this.nodes.find(({ id }) => id === nodeId)!.disk.fileSystem;
      const commit = Math.max(log.hardState().commit, log.snapshot().index);
      const isSame = this.#starts.get(`${nodeId} ${group}`)?.disk === disk;
      this.#starts.set(`${nodeId} ${group}`, { disk, commit, last: log.lastIndex() });
      this.#options.trees[group]!.onStarted(this.#nameOf(nodeId), isSame ? commit : 0);
    };
    const ignore = (): void => undefined;
    return new Proxy({} as Observer, {
      get: (_, name) => (name === 'onStarted' ? onStarted : ignore),
    });
  }

  #openGroups(): void {
    const { loops, trees } = this.#options;
    for (const node of this.nodes) {
      for (const group of trees.keys()) {
        if (this.#replicaOn(node, group) !== undefined) continue;
        node.process?.consensus.run(() => this.#open(node, group));
      }
    }
    loops.world.after(this.#random.range(1, OPEN_MS_MAX), () => this.#openGroups());
  }

  #open(node: SimulatedNode, group: number): void {
    if (this.#replicaOn(node, group) !== undefined) return;
    const age = this.#options.trees[group]!.size > 0 ? 'founded' : undefined;
    this.#opening = group;
    try {
      node.process?.groups?.open(group, this.#observerOf(group), { config: {}, age });
    } finally {
      this.#opening = DEFAULT_GROUP;
    }
  }
}

const repairOf = ({ history, repairs }: ConsensusDriver) => history.repair ?? repairs.status;

/** A repair also needs an operator if it waits while the node reports a peer of another history. */
function isBlocked({ driver }: Replica): boolean {
  const phase = repairOf(driver)?.phase;
  if (phase !== 'waiting') return phase === 'blocked';
  return (statusOf(driver).history?.foreign.length ?? 0) > 0;
}
