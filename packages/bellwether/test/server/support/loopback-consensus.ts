import { NO_FAILOVERS } from '@bellwether/cluster/internal';
import type { Leadership, Member, Members, NodeStatus, PeerStatus } from '@bellwether/cluster';
import type {
  Consensus,
  MembersChange,
  MembersOutcome,
  Service,
} from '@bellwether/cluster/internal';
import { encodeMembers } from '@bellwether/cluster/testing';
import { encodeMembership } from '@bellwether/raft';
import { JuteReader, JuteWriter } from '@bellwether/protocol';
import { assert } from '../../../src/common/assert.ts';
import type { LogIndex, NodeId, RaftStatus, RequestId, Term } from '@bellwether/raft';
import { CommittedList, type ListedEntry } from './committed-list.ts';

const NO_BYTES = new Uint8Array(0);

/** The leader's answer to a contact check; undefined for any other message. */
function contactAnswer(bytes: Uint8Array): Uint8Array | undefined {
  const reader = new JuteReader(bytes);
  if (reader.readInt() !== -2) return undefined;
  const writer = new JuteWriter();
  writer.writeInt(-3);
  writer.writeLong(reader.readLong());
  return writer.copy();
}

/**
 * An in-process, single-node consensus. Proposals of one event loop turn are committed in the next,
 * as one batch. `hold` blocks commits, like a cluster without a leader.
 */
export class LoopbackConsensus implements Consensus {
  readonly nodeId: NodeId = 1;
  pendingBytes = 0;
  appliedIndex: LogIndex = 0;
  /** The cluster's time, which tests advance. */
  timeMs = 1_700_000_000_000;
  /** Overrides for its status, to simulate other nodes. */
  raft: Partial<RaftStatus> = {};
  /** The status of its peers. */
  peers: readonly PeerStatus[] = [];
  /** The latest membership; undefined until `found`. */
  members: Members | undefined;
  readonly toLeader: Uint8Array[] = [];
  /** Whether this node and a remote leader can reach each other. */
  reachesLeader = true;
  readonly toPeers: Uint8Array[] = [];
  readonly proposed: Uint8Array[] = [];
  failovers = NO_FAILOVERS;
  #started: Service | undefined;
  #term: Term = 0;
  #leadership: Leadership = { role: 'follower', term: 0, leaderId: 0, isServing: false };
  #sequence = 0;
  #requestId = 0;
  #isHolding = false;
  #isScheduled = false;
  #isStopped = false;
  #waiting: ListedEntry[] = [];
  #reads: RequestId[] = [];

  start(service: Service): void {
    this.#started = service;
  }

  get #service(): Service {
    assert(this.#started !== undefined, 'it is started first');
    return this.#started;
  }

  propose(payload: Uint8Array): number {
    this.#sequence++;
    const copy = payload.slice();
    this.proposed.push(copy);
    this.#enqueue(copy, this.nodeId, this.#sequence);
    return this.#sequence;
  }

  readIndex(): RequestId {
    this.#requestId++;
    this.#reads.push(this.#requestId);
    this.#schedule();
    return this.#requestId;
  }

  sendToLeader(bytes: Uint8Array): void {
    this.toLeader.push(bytes);
    const { leaderId } = this.#leadership;
    if (leaderId === this.nodeId) return this.#service.onMessage(this.nodeId, bytes);
    const answer = leaderId !== 0 && this.reachesLeader ? contactAnswer(bytes) : undefined;
    if (answer !== undefined) this.#service.onMessage(leaderId, answer);
  }

  sendToPeers(bytes: Uint8Array): void {
    this.toPeers.push(bytes);
  }

  sendTo(node: NodeId, bytes: Uint8Array): void {
    if (node === this.nodeId) this.#service.onMessage(this.nodeId, bytes);
  }

  /** Calls to `transferLeadership`, which tests answer. */
  readonly transfers: { readonly requestId: RequestId; readonly target: NodeId | undefined }[] = [];

  transferLeadership(target?: NodeId): RequestId {
    this.#requestId++;
    this.transfers.push({ requestId: this.#requestId, target });
    return this.#requestId;
  }

  /** Commits the change immediately. */
  changeMembers({ ifVersion, members }: MembersChange): RequestId {
    this.#requestId++;
    const requestId = this.#requestId;
    setImmediate(() => {
      const before = this.members;
      assert(before !== undefined, 'the cluster was founded');
      if (ifVersion === before.version) this.#decide(members);
      this.#service.onMembersOutcome(requestId, this.#outcome(ifVersion, before));
    });
    return requestId;
  }

  /** Commits the first entry, with the initial members. */
  found(members: readonly Member[]): void {
    this.members = { version: 0, timeMs: 0, changeId: '', members, leaving: [] };
    this.#commitMembers(this.members);
  }

  /** Commits a membership change made by another node. */
  #decide(members: readonly Member[]): void {
    const version = this.appliedIndex + this.#waiting.length + 1;
    this.members = { version, timeMs: this.timeMs, changeId: `${version}`, members, leaving: [] };
    // A removed node may never see the entry.
    if (this.#isMember) this.#commitMembers(this.members);
  }

  get #isMember(): boolean {
    return this.members?.members.some(({ id }) => id === this.nodeId) ?? true;
  }

  #outcome(ifVersion: LogIndex, before: Members): MembersOutcome {
    const members = this.members ?? before;
    if (ifVersion === before.version) return { outcome: 'changed', members };
    return { outcome: 'refused', reason: 'versionMismatch', message: 'too late', members };
  }

  #commitMembers(members: Members): void {
    const voters = members.members.map(({ id }) => id);
    const context = encodeMembers(members);
    const data = encodeMembership({ voters, votersOutgoing: [], learners: [], context });
    this.#waiting.push(this.#entry('membership', data, 0, 0));
    this.#schedule();
  }

  /** This node leads in a new term. */
  lead(): void {
    this.#term++;
    this.#announce({ role: 'leader', term: this.#term, leaderId: this.nodeId, isServing: false });
    this.#waiting.push(this.#entry('noop', NO_BYTES, this.nodeId, 0));
    this.flush();
    this.#announce({ role: 'leader', term: this.#term, leaderId: this.nodeId, isServing: true });
  }

  /** Another node leads, or none does (`leaderId` 0). */
  follow(leaderId: NodeId): void {
    this.#term++;
    this.#announce({
      role: 'follower',
      term: this.#term,
      leaderId,
      isServing: leaderId !== 0,
    });
  }

  /** An entry that another node proposed. */
  commitForeign(payload: Uint8Array, origin: NodeId): void {
    this.#enqueue(payload, origin, 1);
  }

  /** Nothing is committed and no read confirmed until `release`. */
  hold(): void {
    this.#isHolding = true;
  }

  release(): void {
    this.#isHolding = false;
    this.#schedule();
  }

  /** Drops the pending entries, as if they arrived in a snapshot instead. */
  forget(): void {
    this.#waiting = [];
    this.pendingBytes = 0;
  }

  /** Commits all pending entries immediately, as one batch. */
  flush(): void {
    const entries = this.#waiting;
    const reads = this.#reads;
    this.#waiting = [];
    this.#reads = [];
    this.pendingBytes = 0;
    const last = entries[entries.length - 1];
    if (last !== undefined) {
      this.appliedIndex = last.index;
      this.#service.onCommitted(new CommittedList(entries));
    }
    for (const requestId of reads) this.#service.onReadIndex(requestId, this.appliedIndex);
  }

  get status(): NodeStatus {
    return {
      members: this.members,
      isMember: this.#isMember,
      raft: this.#raftStatus(),
      leadership: this.#leadership,
      peers: this.peers,
      logBytes: 0,
      flushes: 0,
      flushMsMean: 0,
      flushMsMax: 0,
      elections: this.#term,
      vitals: {
        role: 'leader',
        term: this.#term,
        commit: this.appliedIndex,
        loadBytes: 0,
        loopDelayMs: 0,
        flushAgeMs: 0,
        flushPendingMs: 0,
        serviceAgeMs: 0,
        servicePendingMs: 0,
      },
      timeMs: this.timeMs,
      leaderSilence: undefined,
    };
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return Promise.resolve();
  }

  #announce(leadership: Leadership): void {
    this.#leadership = leadership;
    this.#service.onLeadership(leadership);
  }

  #enqueue(payload: Uint8Array, origin: NodeId, sequence: number): void {
    this.#waiting.push(this.#entry('command', payload, origin, sequence));
    if (origin === this.nodeId) this.pendingBytes += payload.length;
    this.#schedule();
  }

  #entry(
    kind: ListedEntry['kind'],
    payload: Uint8Array,
    origin: NodeId,
    sequence: number,
  ): ListedEntry {
    return {
      index: this.appliedIndex + this.#waiting.length + 1,
      term: this.#term,
      kind,
      isOwn: origin === this.nodeId && sequence > 0,
      origin,
      sequence,
      timeMs: this.timeMs,
      payload,
    };
  }

  #schedule(): void {
    if (this.#isScheduled || this.#isHolding || this.#isStopped) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      if (!this.#isHolding && !this.#isStopped) this.flush();
    });
  }

  #raftStatus(): RaftStatus {
    return {
      id: this.nodeId,
      role: this.#leadership.role,
      term: this.#term,
      leaderId: this.#leadership.leaderId,
      vote: 0,
      firstIndex: 1,
      lastIndex: this.appliedIndex + this.#waiting.length,
      persistedIndex: this.appliedIndex,
      commitIndex: this.appliedIndex,
      appliedIndex: this.appliedIndex,
      membership: { voters: [this.nodeId], votersOutgoing: [], learners: [] },
      transferTarget: 0,
      progress: [],
      ...this.raft,
    };
  }
}
