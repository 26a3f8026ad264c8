import type { NodeId, RaftConfig } from '@bellwether/raft';
import type { Identity, Log } from '@bellwether/storage';
import type { Clock } from '../clock.ts';
import type { LocalNode } from '../driver/local-node.ts';
import { LIMITS } from '../limits.ts';
import type { OnEvent } from '../log-note.ts';
import { withIdentity } from '../membership/members-codec.ts';
import type { PeerMessage } from '../wire/peer-message.ts';
import { ClusterIdentity, type IdentityStore } from './cluster-identity.ts';
import { decodeHistoryWord, encodeHistoryWord, type Inquiry } from './history-message.ts';
import type { RepairStatus } from './history-status.ts';
import { Rejoin, type RejoinOptions } from './rejoin.ts';

export interface HistoryOptions extends Pick<RejoinOptions, 'isJoining' | 'damage'> {
  /** What a node with an empty log does. 'unchecked': it takes part at once. */
  readonly bootstrap: RejoinOptions['bootstrap'] | 'unchecked';
  /** Of the default group. The named groups belong to its history. */
  readonly identity?: IdentityStore | undefined;
  /** For a named group: see ClusterIdentity.isLegacy. */
  readonly isLegacy?: ((peer: NodeId) => boolean) | undefined;
}

interface Surroundings {
  readonly log: Log;
  readonly incarnation: number;
  readonly clock: Pick<Clock, 'nowMs' | 'wallMs'>;
  readonly onEvent?: OnEvent | undefined;
  /** A node without it takes its log as it is, and answers no inquiry. */
  readonly history?: HistoryOptions | undefined;
}

/** The identity that a node starts with. An initial snapshot of an older release has no file. */
function startingIdentity({ log, history }: Surroundings): Identity | undefined {
  const stored = history?.identity?.stored;
  const { index, membership } = log.snapshot();
  if (stored?.id !== undefined || membership.voters.length > 0) return stored;
  if (index === 0) return undefined;
  const isUnused = log.hardState().commit <= index;
  return (stored ?? isUnused) ? { origin: 'import', ...stored, baseIndex: index } : undefined;
}

/** The core's settings, with the identity that this node proposes if it becomes the first leader. */
export function withFoundingIdentity(config: RaftConfig, surroundings: Surroundings): RaftConfig {
  const store = surroundings.history?.identity;
  const { context } = config.initialMembership;
  if (store === undefined || context === undefined) return config;
  const identity = { origin: 'bootstrap', ...startingIdentity(surroundings) } as const;
  const foundingContext = withIdentity(context, { ...identity, id: identity.id ?? store.newId() });
  return { ...config, foundingContext };
}

/** Keeps a node within one history: its identity, and its return after the loss of its disk. */
export class History {
  readonly identity: ClusterIdentity | undefined;
  readonly #node: LocalNode;
  readonly #surroundings: Surroundings;
  readonly #connected = new Set<NodeId>();
  readonly #isDamaged: boolean;
  #rejoin: Rejoin | undefined;
  #ticks = 0;

  /** To be made before the core does any work. */
  constructor(node: LocalNode, surroundings: Surroundings) {
    const { history: options, log, clock, onEvent = () => {} } = surroundings;
    const store = options?.identity;
    const parts = store && { store, onEvent, nowMs: () => clock.nowMs() };
    const identity = parts && new ClusterIdentity(node, startingIdentity(surroundings), parts);
    this.#node = node;
    this.#surroundings = surroundings;
    this.identity = identity;
    identity?.look();
    this.#isDamaged = options?.damage !== undefined;
    if (options === undefined) return;
    const given = this.#hadData ? 'never' : options.bootstrap;
    const hasTerm = log.hardState().term > 0;
    const isEmpty = log.lastIndex() === node.core.state.foundingIndex;
    if (hasTerm && !(isEmpty && given === 'majority' && options.isJoining !== true)) return;
    if (given === 'unchecked') return;
    const bootstrap = options.isJoining === true ? 'never' : given;
    this.#beginRejoin(options, { bootstrap, hasTerm });
  }

  get repair(): RepairStatus | undefined {
    return this.#rejoin?.status;
  }

  /** Whether the node is finding out what it may have promised, which takes ticks. */
  get needsTicks(): boolean {
    return this.#rejoin?.needsTicks === true;
  }

  /** Whether a snapshot may be taken from that peer. */
  onSnapshot(peer: NodeId): boolean {
    if (this.#rejoin?.isAsking === true || this.#rejoin?.admits(peer) === false) return false;
    if (this.identity?.isForeign(peer) === true) return false;
    this.identity?.onSnapshot(peer);
    return true;
  }

  /** Takes the messages that are for it. Returns whether the driver is to take this one. */
  onMessage(message: PeerMessage): boolean {
    if (message.type === 'History') {
      this.#take(message.from, message.bytes);
      this.#checkSuperseded();
      return false;
    }
    this.#checkSuperseded();
    if (this.identity?.admits(message) === false) return false;
    return message.type === 'Vitals' || this.#rejoin?.admits(message.from) !== false;
  }

  onConnected(peer: NodeId): void {
    this.#connected.add(peer);
    this.#rejoin?.onConnected(peer);
    this.#checkSuperseded();
  }

  onDisconnected(peer: NodeId): void {
    this.#connected.delete(peer);
    this.identity?.onDisconnected(peer);
    this.#rejoin?.onDisconnected(peer);
  }

  tick(): void {
    this.#rejoin?.tick();
    if ((this.#ticks += 1) % LIMITS.membershipCheckTicks === 0) this.identity?.check();
  }

  /** Before the core's work is done. */
  look(): void {
    this.identity?.look();
    this.#rejoin?.look();
    if (this.#rejoin?.isDone === true) this.#rejoin = undefined;
  }

  #beginRejoin(options: HistoryOptions, how: Pick<RejoinOptions, 'bootstrap' | 'hasTerm'>): void {
    const { incarnation, clock, onEvent = () => {} } = this.#surroundings;
    const { identity } = this;
    this.#rejoin = new Rejoin(this.#node, {
      ...options,
      ...how,
      incarnation,
      wallMs: () => clock.wallMs(),
      onEvent,
      isLegacy: options.isLegacy ?? ((peer) => identity?.isLegacy(peer) === true),
      adoptFrom: (peers) => identity?.adoptFrom(peers) ?? true,
    });
    for (const peer of this.#connected) this.#rejoin.onConnected(peer);
  }

  #checkSuperseded(): void {
    const options = this.#surroundings.history;
    if (options === undefined || this.identity?.dropIfSuperseded() !== true) return;
    if (options.bootstrap === 'unchecked') return;
    this.#beginRejoin({ ...options, damage: undefined }, { bootstrap: 'never', hasTerm: false });
  }

  /** The log may be empty, but the cluster is not new. */
  get #hadData(): boolean {
    return this.#isDamaged || this.identity?.isNamed === true;
  }

  #take(from: NodeId, bytes: Uint8Array): void {
    const word = this.#surroundings.history && decodeHistoryWord(bytes);
    if (word?.kind === 'claim') {
      this.identity?.onAnnouncement(from, word.claim);
      this.#rejoin?.onClaimChanged(from);
    } else if (this.identity?.isForeign(from) === true) return;
    else if (word?.kind === 'report') this.#rejoin?.onReport(from, word);
    else if (word?.kind === 'inquiry') this.#answer(from, word);
  }

  #answer(to: NodeId, { round, fence }: Inquiry): void {
    const { id: from, core, transport } = this.#node;
    const { voters, votersOutgoing, learners } = core.membership;
    const { log, foundingIndex, amnesia } = core.state;
    // A change to the same members is an entry that every release applies without an effect.
    if (fence?.term === core.term && core.lastIndex <= fence.index) {
      core.changeMembership({ voters, learners });
    }
    const bytes = encodeHistoryWord({
      kind: 'report',
      round,
      term: core.term,
      isLeader: core.role === 'leader',
      last: { index: log.lastIndex, term: log.lastTerm },
      commit: core.commitIndex,
      hasHistory: log.lastIndex > foundingIndex || this.#hadData,
      isEstablished: core.commitIndex > foundingIndex || this.#hadData,
      hasAmnesia: amnesia !== undefined || this.#rejoin?.isDone === false,
      voters,
      votersOutgoing,
      learners,
    });
    transport.send({ type: 'History', from, to, bytes });
  }
}
