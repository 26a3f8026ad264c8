import type { Membership, NodeId } from '@bellwether/raft';
import { dropUncommitted } from '@bellwether/raft';
import type { Identity } from '@bellwether/storage';
import type { LocalNode } from '../driver/local-node.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import { identityInContext, withIdentity } from '../../shared/membership/members-codec.ts';
import { participants } from '../../shared/membership/members.ts';
import type { PeerHistories } from '../../shared/transport/transport.ts';
import type { PeerMessage } from '../../shared/wire/peer-message.ts';
import { awaitsInitialMemberText, BootstrapGuard } from './bootstrap-guard.ts';
import { areForeign, decodeClaim, describeClaim, encodeClaim, hasCommitted } from './claims.ts';
import { replacesAnother, type Claim } from './claims.ts';
import type { DiskFiles } from '../../shared/history/disk-files.ts';
import { ForeignPeers } from './foreign-peers.ts';
import { sendHistory } from './history-message.ts';
import type { HistoryStatus } from '../../shared/history/history-status.ts';

/** The identity files of a node. */
export interface IdentityStore {
  /** The identity on disk at startup. */
  readonly stored: Identity | undefined;
  /** Writes durably. Throws system errors. */
  write(identity: Identity): void;
  /** Absent if the node has no disk. */
  readonly diskFiles?: DiskFiles | undefined;
  /** Returns a unique id. */
  newId(): string;
}

interface IdentityParts {
  readonly store: IdentityStore;
  readonly onEvent: OnEvent;
  readonly nowMs: () => number;
  /** True if a disk of that peer has taken part in this node's history. */
  readonly knowsDiskOf: (peer: NodeId) => boolean;
}

/** The messages with which a node leads or campaigns. */
const LEADING: ReadonlySet<PeerMessage['type']> = new Set([
  'AppendEntries',
  'Heartbeat',
  'CommitNotice',
  'HandOver',
  'RequestPreVote',
  'RequestVote',
]);

/**
 * Tracks the history that this node and each peer holds. The identity is agreed like any other
 * value: it is stored in the context of a membership entry, and counts once that is committed.
 */
export class ClusterIdentity implements PeerHistories {
  readonly #node: LocalNode;
  readonly #store: IdentityStore;
  readonly #onEvent: OnEvent;
  readonly #foreign: ForeignPeers;
  readonly #guard: BootstrapGuard;
  readonly #knowsDiskOf: (peer: NodeId) => boolean;
  /** The claims of the connected peers; undefined for a peer of an older release. */
  readonly #claims = new Map<NodeId, Claim | undefined>();
  /** Connected peers whose first entry or whole history differs from this node's. */
  readonly #differing = new Map<NodeId, 'entry' | 'history'>();
  /**
   * Has no `id` until the cluster has one. Undefined for an empty node and for older releases'
   * data.
   */
  #identity: Identity | undefined;
  #isStored = true;
  #awaited: NodeId | undefined;
  #claim: Claim = { state: 'empty' };
  #seen: { current?: Membership; committed?: Membership; hasCommitted?: boolean } = {};

  /** @param identity see `startingIdentity` */
  constructor(node: LocalNode, identity: Identity | undefined, parts: IdentityParts) {
    this.#node = node;
    this.#identity = identity;
    this.#store = parts.store;
    this.#onEvent = parts.onEvent;
    this.#knowsDiskOf = parts.knowsDiskOf;
    this.#foreign = new ForeignPeers(parts.nowMs, parts.onEvent);
    const { voters } = node.core.state.config.initialMembership;
    this.#guard = new BootstrapGuard(voters.filter((id) => id !== node.id));
  }

  get id(): string | undefined {
    return this.#identity?.id;
  }

  get isNamed(): boolean {
    return this.id !== undefined;
  }

  status(peers: readonly NodeId[]): HistoryStatus {
    const { state, identity } = this.#claim;
    const id = state === 'named' ? identity?.id : undefined;
    const foreign = this.#foreign.among(peers);
    return { id, origin: identity?.origin, description: describeClaim(this.#claim), foreign };
  }

  // --- the handshake ---

  claim(callee?: NodeId): string {
    const hasMet = callee !== undefined && this.#knowsDiskOf(callee);
    return encodeClaim(hasMet ? { ...this.#claim, hasMetCallee: true } : this.#claim);
  }

  refusalOf(peer: NodeId, claimText: string | undefined): string | undefined {
    const claim = decodeClaim(claimText);
    if (!areForeign(this.#claim, claim)) {
      this.#foreign.delete(peer);
      return undefined;
    }
    this.#foreign.add(peer, this.#claim, claim);
    const own = `node ${this.#node.id} has ${describeClaim(this.#claim)}`;
    return `${own}, and node ${peer} has ${describeClaim(claim)}`;
  }

  onConnected(peer: NodeId, claimText: string | undefined): void {
    // The claim may have changed since the hello was sent.
    this.#announceTo(peer);
    this.onAnnouncement(peer, decodeClaim(claimText));
  }

  /** An announcement may have been lost. */
  onRerouted(peer: NodeId): void {
    this.#announceTo(peer);
  }

  onDisconnected(peer: NodeId): void {
    this.#claims.delete(peer);
    this.#differing.delete(peer);
  }

  onAnnouncement(peer: NodeId, claim: Claim | undefined): void {
    this.#claims.set(peer, claim);
    this.#guard.onClaim(peer, claim);
    this.#compare(peer);
  }

  /** True if the peer is connected and runs a release without identities and reports. */
  isLegacy(peer: NodeId): boolean {
    return this.#claims.has(peer) && this.#claims.get(peer) === undefined;
  }

  isForeign(peer: NodeId): boolean {
    return this.#differing.get(peer) === 'history';
  }

  /**
   * Drops this node's first entry if a peer has committed a different one. That may be an older
   * history, in which this node has lost promises.
   *
   * @returns true if the entry was dropped
   */
  dropIfSuperseded(): boolean {
    if (this.#differing.size === 0) return false;
    this.poll();
    const supersedes = ([peer, difference]: [NodeId, string]): boolean => {
      const claim = this.#claims.get(peer);
      return difference === 'entry' && claim !== undefined && hasCommitted(claim);
    };
    if (this.#seen.hasCommitted === true || ![...this.#differing].some(supersedes)) return false;
    dropUncommitted(this.#node.core);
    this.poll();
    return true;
  }

  // --- messages ---

  /**
   * True if the message may be handled. Two first entries can have the same index and term, if the
   * voters lost their disks in between, so Raft's own log comparison is not enough.
   */
  admits(message: PeerMessage): boolean {
    const isCampaign = message.type === 'RequestPreVote' || message.type === 'RequestVote';
    if (isCampaign && !this.#mayElect(message.from)) return false;
    if (this.#differing.size === 0) return true;
    this.poll();
    const difference = this.#differing.get(message.from);
    if (difference === undefined) return true;
    if (difference === 'history') return false;
    if (!LEADING.has(message.type)) return true;
    const { core } = this.#node;
    if (this.#seen.hasCommitted === true) return false;
    const isFromLeader = message.type === 'AppendEntries' || message.type === 'Heartbeat';
    if (isFromLeader && message.term >= core.term) dropUncommitted(core);
    this.poll();
    return true;
  }

  #mayElect(candidate: NodeId): boolean {
    const claim = this.#claims.get(candidate);
    if (claim?.state !== 'proposed' || hasCommitted(this.#claim)) return true;
    if (claim.identity?.id === this.#claim.identity?.id) return true;
    const peer = this.#guard.possibleHolder(candidate);
    if (peer !== undefined && peer !== this.#awaited) {
      this.#onEvent(awaitsInitialMemberText(peer), { event: 'founderAwaited', peer });
    }
    this.#awaited = peer;
    return peer === undefined;
  }

  /**
   * Called before this empty node copies from these peers. Returns false if their histories differ.
   */
  adoptFrom(peers: readonly NodeId[]): boolean {
    const claims = peers.flatMap((peer) => this.#claims.get(peer) ?? []);
    if (claims.some((one) => claims.some((other) => areForeign(one, other)))) return false;
    const named = claims.find(({ state }) => state === 'named')?.identity;
    // A peer that proposes a different identity may have lost its disk too, without knowing it.
    const ids = claims.flatMap(({ identity }) => identity?.id ?? []);
    if (named !== undefined && ids.some((id) => id !== named.id)) return false;
    if (!this.isNamed && named !== undefined) this.#adopt(named);
    return true;
  }

  /**
   * The snapshot that this node is about to receive may be the initial one, which has no identity.
   */
  onSnapshot(peer: NodeId): void {
    const identity = this.#claims.get(peer)?.identity;
    if (this.#claim.state !== 'empty' || identity?.baseIndex === undefined) return;
    this.#adopt({ ...identity, id: undefined });
  }

  #adopt(identity: Identity): void {
    this.#set(identity);
    this.#update();
  }

  // --- the log ---

  /** Called before the core's messages are sent, so that peers and file learn of a change first. */
  poll(): void {
    const { core } = this.#node;
    const { membership: current, commitIndex } = core;
    const isSettled = core.membershipIndex <= commitIndex;
    const committed = isSettled ? current : core.membershipAt(commitIndex);
    const isBeyondBase = commitIndex > (this.#identity?.baseIndex ?? 0);
    const seen = this.#seen;
    const isSame = seen.current === current && seen.committed === committed;
    if (isSame && seen.hasCommitted === isBeyondBase) return;
    this.#seen = { current, committed, hasCommitted: isBeyondBase };
    if (isBeyondBase) this.#onCommitted(identityInContext(committed.context));
    this.#update();
  }

  /** Called every `LIMITS.membershipCheckTicks`. */
  check(): void {
    if (!this.#isStored) this.#write();
    const { core } = this.#node;
    const { voters, learners, context } = core.membership;
    if (core.role !== 'leader' || context === undefined || this.#isRecorded) return;
    const identity = this.#identityToRecord();
    if (identity === undefined) return;
    core.changeMembership({ voters, learners, context: withIdentity(context, identity) });
  }

  get #isRecorded(): boolean {
    return identityInContext(this.#node.core.membership.context) !== undefined;
  }

  /**
   * A leader of an older release drops the identity when it changes the members. So a cluster gets
   * its first one only when every member is known to keep it.
   */
  #identityToRecord(): Identity | undefined {
    if (this.isNamed) return this.#identity;
    const { id, core } = this.#node;
    const others = [...participants(core.membership)].filter((member) => member !== id);
    const claims = others.map((peer) => this.#claims.get(peer));
    if (claims.includes(undefined)) return undefined;
    const named = claims.find((claim) => claim?.state === 'named')?.identity;
    const own = this.#identity;
    const origin = own !== undefined && replacesAnother(own) ? own.origin : 'upgrade';
    return named ?? { ...own, origin, id: this.#store.newId() };
  }

  #onCommitted(recorded: Identity | undefined): void {
    const own = this.#identity;
    if (recorded !== undefined && recorded.id !== own?.id) return this.#set(recorded);
    // An older release has dropped the identity, so a member that only ran that release has none.
    const isDropped = recorded === undefined && own?.id !== undefined;
    if (isDropped && own.origin !== 'upgrade' && !replacesAnother(own)) {
      this.#set({ ...own, origin: 'upgrade' });
    }
  }

  #set(identity: Identity): void {
    const isNew = identity.id !== undefined && identity.id !== this.#identity?.id;
    this.#identity = identity;
    this.#write();
    if (!isNew) return;
    const text = `this node holds ${describeClaim({ state: 'named', identity })}`;
    this.#onEvent(text, { event: 'identityStored' });
  }

  /** The log has the identity too, so a failure only leads to another attempt. */
  #write(): void {
    try {
      if (this.#identity !== undefined) this.#store.write(this.#identity);
      this.#isStored = true;
    } catch (error) {
      if (!(error instanceof Error && 'code' in error)) throw error;
      this.#isStored = false;
    }
  }

  #update(): void {
    const before = this.claim();
    this.#claim = this.#currentClaim();
    const isNew = this.claim() !== before;
    for (const peer of this.#claims.keys()) {
      if (isNew) this.#announceTo(peer);
      this.#compare(peer);
    }
  }

  #currentClaim(): Claim {
    const identity = this.#identity;
    const { core } = this.#node;
    if (this.isNamed) return { state: 'named', identity };
    if (this.#seen.hasCommitted === true) return { state: 'unnamed', identity };
    if (core.lastIndex <= (identity?.baseIndex ?? 0)) {
      return { state: identity === undefined ? 'empty' : 'initial', identity };
    }
    return { state: 'proposed', identity: identityInContext(core.membership.context) ?? identity };
  }

  #announceTo(to: NodeId): void {
    if (this.isLegacy(to)) return;
    sendHistory(this.#node, to, { kind: 'claim', claim: this.#claim });
  }

  #compare(peer: NodeId): void {
    const claim = this.#claims.get(peer);
    this.#differing.delete(peer);
    if (areForeign(this.#claim, claim)) {
      this.#differing.set(peer, 'history');
      this.#foreign.add(peer, this.#claim, claim);
      this.#node.transport.breakOff?.(peer, 'it holds another history');
    } else if (claim !== undefined && this.#hasOtherFirstEntry(claim)) {
      this.#differing.set(peer, 'entry');
    }
  }

  #hasOtherFirstEntry(other: Claim): boolean {
    const { core } = this.#node;
    if (other.state !== 'proposed' && !hasCommitted(other)) return false;
    if (this.#seen.hasCommitted === true) {
      return other.state === 'proposed' && other.identity?.id !== this.#identity?.id;
    }
    const proposed = identityInContext(core.membership.context)?.id;
    return proposed !== undefined && proposed !== other.identity?.id;
  }
}
