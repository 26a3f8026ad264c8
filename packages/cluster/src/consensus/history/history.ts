import type { InstallSnapshot, LogIndex, NodeId, RaftConfig } from '@bellwether/raft';
import type { Identity, Log } from '@bellwether/storage';
import type { Clock } from '../../shared/clock.ts';
import type { LocalNode } from '../driver/local-node.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import { withIdentity } from '../../shared/membership/members-codec.ts';
import { allVoters } from '../../shared/membership/members.ts';
import { OwnAddresses } from '../driver/own-addresses.ts';
import type { BootstrapWatch, PeerAddress } from '../../shared/transport/transport.ts';
import type { PeerMessage } from '../../shared/wire/peer-message.ts';
import { ClusterIdentity, type IdentityStore } from './cluster-identity.ts';
import type { Outdated } from '../../shared/history/disk-marks.ts';
import { Greetings } from './greetings.ts';
import { decodeHistoryPayload, sendHistory, type Inquiry } from './history-message.ts';
import type { HistoryStatus, RepairStatus } from '../../shared/history/history-status.ts';
import { NodeDisks } from './node-disks.ts';
import { PeerLogs } from './peer-logs.ts';
import { Rejoin, type RejoinOptions } from './rejoin.ts';
import { stampOf } from '../../shared/witness/claims.ts';

export interface HistoryOptions extends Pick<
  RejoinOptions,
  'isJoining' | 'mayHaveGrown' | 'damage'
> {
  /** The bootstrap rule for a node with an empty log. With 'unchecked' it participates at once. */
  readonly bootstrap: RejoinOptions['bootstrap'] | 'unchecked';
  /** Only for the default group. Named groups share its history. */
  readonly identity?: IdentityStore | undefined;
  /** For a named group: see ClusterIdentity.isLegacy. */
  readonly isLegacy?: ((peer: NodeId) => boolean) | undefined;
  /** For a named group: those of the default group. */
  readonly disks?: NodeDisks | undefined;
  readonly mayDial?: OwnAddresses['mayDial'] | undefined;
}

interface Owner extends LocalNode {
  readonly isStopped: boolean;
  readonly leadership: { readonly isServing: boolean };
}

interface Dependencies {
  readonly log: Log;
  readonly incarnation: number;
  readonly clock: Pick<Clock, 'nowMs' | 'wallMs' | 'after'>;
  readonly onEvent?: OnEvent | undefined;
  readonly seeds?: readonly PeerAddress[];
  /** If absent, the node accepts its log as it is, and answers no inquiries. */
  readonly history?: HistoryOptions | undefined;
}

/** The identity that a node starts with. An initial snapshot of an older release has no file. */
function startingIdentity({ log, history }: Dependencies): Identity | undefined {
  const stored = history?.identity?.stored;
  const { index, membership } = log.snapshot();
  if (stored?.id !== undefined || membership.voters.length > 0) return stored;
  if (index === 0) return undefined;
  const isUnused = log.hardState().commit <= index;
  return (stored ?? isUnused) ? { origin: 'import', ...stored, baseIndex: index } : undefined;
}

/**
 * Adds the identity that this node proposes if it becomes the first leader to the core's settings.
 */
export function withBootstrapIdentity(config: RaftConfig, dependencies: Dependencies): RaftConfig {
  const store = dependencies.history?.identity;
  const { context } = config.initialMembership;
  if (store === undefined || context === undefined) return config;
  const identity = { origin: 'bootstrap', ...startingIdentity(dependencies) } as const;
  const bootstrapContext = withIdentity(context, { ...identity, id: identity.id ?? store.newId() });
  return { ...config, bootstrapContext };
}

/**
 * Keeps a node within one history: manages its identity, and its return after the loss of its disk.
 */
export class History implements BootstrapWatch {
  readonly identity: ClusterIdentity | undefined;
  readonly disks: NodeDisks | undefined;
  readonly addresses: OwnAddresses;
  readonly mayDial: OwnAddresses['mayDial'];
  readonly #node: Owner;
  readonly #logs: PeerLogs;
  readonly #greetings: Greetings | undefined;
  readonly #dependencies: Dependencies;
  readonly #connected = new Set<NodeId>();
  readonly #isDamaged: boolean;
  #rejoin: Rejoin | undefined;
  /** A repair is complete once the service has applied this entry. */
  #repairedIndex: LogIndex | undefined;
  #ticks = 0;
  #hasWarned = false;

  /** Must be constructed before the core does any work. */
  constructor(node: Owner, dependencies: Dependencies) {
    const { history: options, log, clock, onEvent = () => {} } = dependencies;
    const store = options?.identity;
    const knowsDiskOf = (peer: NodeId): boolean => this.#knowsDiskOf(peer);
    const parts = store && { store, onEvent, nowMs: () => clock.nowMs(), knowsDiskOf };
    const identity = parts && new ClusterIdentity(node, startingIdentity(dependencies), parts);
    this.#node = node;
    this.#dependencies = dependencies;
    this.identity = identity;
    identity?.poll();
    this.#isDamaged = options?.damage !== undefined;
    this.#logs = new PeerLogs(node, log, onEvent);
    this.addresses = new OwnAddresses(node, dependencies.seeds ?? [], onEvent);
    this.mayDial = options?.mayDial ?? this.addresses.mayDial;
    this.disks = options?.disks ?? this.#createDisks(onEvent);
    if (options === undefined) return;
    const { addresses, disks } = this;
    const isDefaultGroup = identity !== undefined;
    const peers = { connected: this.#connected, logs: this.#logs, addresses, disks };
    this.#greetings = new Greetings(node, { ...peers, clock, isDefaultGroup });
    const { term, vote } = log.hardState();
    // See `GroupHost.#forget`.
    const outdated = term === 0 && vote === node.id ? 'replaced' : this.disks?.own.outdated;
    if (outdated !== undefined && (term > 0 || vote === node.id)) {
      this.forget(outdated);
      return;
    }
    const given = this.#hadData ? 'never' : options.bootstrap;
    const hasTerm = term > 0;
    const isEmpty = log.lastIndex() === node.core.state.bootstrapIndex;
    if (hasTerm && !(isEmpty && given === 'majority' && options.isJoining !== true)) return;
    if (given === 'unchecked') return;
    const bootstrap = options.isJoining === true ? 'never' : given;
    this.#beginRejoin(options, { bootstrap, hasTerm });
  }

  get repair(): RepairStatus | undefined {
    return this.#logs.status ?? this.#rejoin?.status;
  }

  get mayBootstrap(): boolean {
    return this.#rejoin?.mayBootstrap === true;
  }

  /** See `NodeStatus.excludedBy`. */
  get excludedBy(): NodeId | undefined {
    return this.#rejoin?.excludedBy;
  }

  onExcluded(peer: NodeId): void {
    if (!this.#node.isStopped) this.#rejoin?.onExcluded(peer);
  }

  /** Undefined for a named group. */
  status(peers: readonly NodeId[]): HistoryStatus | undefined {
    if (this.identity === undefined) return undefined;
    const disk = this.disks?.own.status;
    const status = this.identity.status(peers);
    const mayStartAlone = this.#mayStartAlone && { mayStartAlone: true as const };
    return { ...status, ...(disk && { disk }), ...mayStartAlone };
  }

  /** See `HistoryStatus.mayStartAlone`. */
  get #mayStartAlone(): boolean {
    const { id, core } = this.#node;
    if (this.#dependencies.history?.mayHaveGrown !== true) return false;
    const isOnlyInitialVoter = core.state.config.initialMembership.voters.join() === String(id);
    return isOnlyInitialVoter && core.membership.voters.some((voter) => voter !== id);
  }

  #knowsDiskOf(peer: NodeId): boolean {
    return this.disks?.peers.knownOf(peer, this.identity?.id) !== undefined;
  }

  /** True while the node is finding out what it may have promised, or is in a conflict. */
  get needsTicks(): boolean {
    return this.#rejoin?.needsTicks === true || this.#logs.status !== undefined;
  }

  /** Returns true if a snapshot may be accepted from that peer. */
  onSnapshot(offer: InstallSnapshot): boolean {
    const { from: peer } = offer;
    if (this.#rejoin?.isAsking === true || this.#rejoin?.admits(peer) === false) return false;
    if (this.#isForeign(peer) || !this.#logs.admitsSnapshot(offer)) return false;
    this.identity?.onSnapshot(peer);
    return true;
  }

  /** Handles History messages. Returns true if the driver should handle the message. */
  onMessage(message: PeerMessage): boolean {
    if (message.type === 'History') {
      this.#take(message.from, message.bytes);
      this.#checkSuperseded();
      return false;
    }
    this.#checkSuperseded();
    if (this.identity?.admits(message) === false) return false;
    if (this.disks?.clones.has(message.from) === true || !this.#logs.admits(message)) return false;
    return message.type === 'Vitals' || this.#rejoin?.admits(message.from) !== false;
  }

  onConnected(peer: NodeId): void {
    this.#connected.add(peer);
    this.#greetings?.send(peer);
    this.#rejoin?.onConnected(peer);
    this.#checkSuperseded();
  }

  onRerouted(peer: NodeId): void {
    this.identity?.onRerouted(peer);
    this.#greetings?.send(peer);
    this.#rejoin?.onConnected(peer);
  }

  onDisconnected(peer: NodeId): void {
    this.#connected.delete(peer);
    this.identity?.onDisconnected(peer);
    this.#logs.onDisconnected(peer);
    this.#ownDisks?.onDisconnected(peer);
    this.#rejoin?.onDisconnected(peer);
  }

  tick(): void {
    this.#rejoin?.tick();
    if ((this.#ticks += 1) % LIMITS.membershipCheckTicks !== 0) return;
    const nowMs = this.#dependencies.clock.nowMs();
    this.identity?.check();
    this.addresses.check();
    this.#warnOfStartAlone();
    this.#ownDisks?.check(nowMs);
    this.#greetings?.check(nowMs);
  }

  stop(): void {
    if (this.#ownDisks?.own.isSettled === true) this.#ownDisks.peers.save();
  }

  deferDiskRecords(isDeferred: boolean): void {
    if (this.#ownDisks !== undefined) this.#ownDisks.peers.defersRecords = isDeferred;
  }

  /** Treats this group's data as lost, because its disk is outdated. It keeps its entries. */
  forget(how: Outdated): void {
    const { id, core } = this.#node;
    const options = this.#dependencies.history;
    if (options === undefined || this.#rejoin?.isAsking === true) return;
    // No other disk can have continued a named group that has no other voter.
    const isOnlyVoter = allVoters(core.membership).join() === String(id);
    if (how === 'replaced' && isOnlyVoter && !this.identity && !this.#rejoin) return;
    const intact = { ...options, damage: undefined, isJoining: false };
    this.#beginRejoin(intact, { bootstrap: 'never', hasTerm: false });
  }

  /** Called before the core's work is done. */
  poll(): void {
    this.identity?.poll();
    this.#greetings?.poll();
    this.#rejoin?.poll();
    if (this.#rejoin?.isDone === true) this.#rejoin = undefined;
    if (this.#rejoin === undefined) this.#ownDisks?.own.onParticipating();
    if (this.#repairedIndex !== undefined) this.#reportRepair(this.#repairedIndex);
  }

  #warnOfStartAlone(): void {
    if (this.#hasWarned || !this.#mayStartAlone) return;
    this.#hasWarned = true;
    this.#dependencies.onEvent?.(START_ALONE, { event: 'mayStartAlone' });
  }

  #reportRepair(index: LogIndex): void {
    const { core, leadership } = this.#node;
    if (!leadership.isServing || core.appliedIndex < Math.min(index, core.lastIndex)) return;
    this.#repairedIndex = undefined;
    const text = `this node has caught up to entry ${core.appliedIndex} and participates fully`;
    this.#dependencies.onEvent?.(text, { event: 'repairDone' });
  }

  /** The default group speaks for the node. */
  get #ownDisks(): NodeDisks | undefined {
    return this.identity && this.disks;
  }

  get #hasEntries(): boolean {
    const { lastIndex, state } = this.#node.core;
    return lastIndex > state.bootstrapIndex;
  }

  #isForeign(peer: NodeId): boolean {
    return this.identity?.isForeign(peer) === true || this.disks?.clones.has(peer) === true;
  }

  #createDisks(onEvent: OnEvent): NodeDisks | undefined {
    const { history, log, incarnation, clock } = this.#dependencies;
    const store = history?.identity;
    if (store?.diskFiles === undefined) return undefined;
    return new NodeDisks(this.#node, {
      files: store.diskFiles,
      log,
      incarnation,
      addresses: this.addresses,
      isDamaged: this.#isDamaged,
      newId: () => store.newId(),
      wallMs: () => clock.wallMs(),
      history: () => this.identity?.id,
      onEvent,
      onOutdated: (how, peer) => {
        if (this.#hasEntries) onEvent(outdatedText(how, peer), { event: 'diskOutdated', peer });
        this.forget(how);
      },
    });
  }

  #beginRejoin(options: HistoryOptions, how: Pick<RejoinOptions, 'bootstrap' | 'hasTerm'>): void {
    const { incarnation, clock, onEvent = () => {} } = this.#dependencies;
    const { identity } = this;
    const disk = this.disks?.own;
    this.#ownDisks?.own.onAmnesia();
    this.#rejoin = new Rejoin(this.#node, {
      ...options,
      ...how,
      isNamedGroup: options.isLegacy !== undefined,
      incarnation,
      wallMs: () => clock.wallMs(),
      onEvent,
      isLegacy: options.isLegacy ?? ((peer) => identity?.isLegacy(peer) === true),
      adoptFrom: (peers) => identity?.adoptFrom(peers) ?? true,
      isOutdated: disk?.outdated !== undefined && this.#hasEntries,
      claimDisk: (members, answering) =>
        disk === undefined || (identity ? disk.supersede(members, answering) : disk.isSettled),
      onCopied: () => (this.#repairedIndex = this.#node.core.lastIndex),
    });
    for (const peer of this.#connected) this.#rejoin.onConnected(peer);
  }

  #checkSuperseded(): void {
    const options = this.#dependencies.history;
    if (options === undefined || this.identity?.dropIfSuperseded() !== true) return;
    if (options.bootstrap === 'unchecked') return;
    this.#beginRejoin({ ...options, damage: undefined }, { bootstrap: 'never', hasTerm: false });
  }

  /** True if the cluster is not new, although the log may be empty. */
  get #hadData(): boolean {
    return this.#isDamaged || this.identity?.isNamed === true;
  }

  #take(from: NodeId, bytes: Uint8Array): void {
    const payload = this.#dependencies.history && decodeHistoryPayload(bytes);
    if (payload?.kind === 'claim') {
      this.identity?.onAnnouncement(from, payload.claim);
      this.#rejoin?.onClaimChanged(from);
    } else if (payload === undefined || this.identity?.isForeign(from) === true) return;
    else if (payload.kind === 'greeting') this.#greetings?.onGreeting(from, payload);
    else if (this.#isForeign(from)) return;
    else if (payload.kind === 'report') this.#rejoin?.onReport(from, payload);
    else if (payload.kind === 'inquiry') this.#answer(from, payload);
    else this.#ownDisks?.onMessage(from, payload);
  }

  #answer(to: NodeId, { round, fence }: Inquiry): void {
    const { core } = this.#node;
    const { voters, votersOutgoing, learners } = core.membership;
    const { log, bootstrapIndex, amnesia } = core.state;
    // A change to the same members is an entry that every release applies without effect.
    if (fence?.term === core.term && core.lastIndex <= fence.index) {
      core.changeMembership({ voters, learners });
    }
    sendHistory(this.#node, to, {
      kind: 'report',
      round,
      term: core.term,
      isLeader: core.role === 'leader',
      last: { index: log.lastIndex, term: log.lastTerm },
      commit: core.commitIndex,
      hasHistory: log.lastIndex > bootstrapIndex || this.#hadData,
      isEstablished: core.commitIndex > bootstrapIndex || this.#hadData,
      hasAmnesia: amnesia !== undefined || this.#rejoin?.isDone === false,
      ...(stampOf(core.membership) && { hasWitness: true }),
      voters,
      votersOutgoing,
      learners,
    });
  }
}

const START_ALONE =
  'the cluster has grown, but this node was started as its only voter, so after the loss of its ' +
  'disk it could start a second cluster. List all members in its peers';

function outdatedText(how: Outdated, peer: NodeId): string {
  const fact = how === 'replaced' ? 'has since run on another one' : 'has had a later state';
  return `this data directory is outdated: node ${peer} knows that this node ${fact}. It counts as lost, and the node votes again once it has caught up`;
}
