import { NO_NODE } from '@bellwether/raft';
import type { NodeStatus } from '../../shared/service.ts';
import { covers, noClaims, type Stamp, withClaim } from '../../shared/witness/claims.ts';
import { WITNESS_LIMITS } from '../../shared/witness/limits.ts';
import type { ClaimRequest, WitnessView } from '../../shared/witness/witness.ts';
import type { RecordClient } from './record-client.ts';
import type { Succession, WitnessRecord } from './record.ts';

/** A running node, as the keeper of its record needs it. */
export interface WitnessedNode {
  readonly status: NodeStatus;
  setWitness(view: WitnessView): void;
  /** Sets the listener for the consensus's requests. */
  watchClaims(listener: (claim: ClaimRequest) => void): void;
}

/** Decides how long a cluster that other replicas can replace may lead. */
export interface Fence {
  readonly leadUntilMs: number;
  /** What it needs of the witness to extend that time. */
  readonly need: 'read' | 'write' | undefined;
  /** The cluster's record was written after this time. */
  onRenewed(atMs: number): void;
}

export interface RecordKeeperOptions {
  readonly name: string;
  readonly cluster: { readonly id: string; readonly replaces: readonly string[] };
  readonly allowsOneCopy: boolean;
  readonly succession: () => Succession;
  readonly fence?: Fence | undefined;
  readonly onProblem: (text: string) => void;
  readonly onRecovered: (text: string) => void;
}

/**
 * - unusable: not read yet, or not a record of this application.
 * - vacant: missing, restored from a backup, or that of the cluster's predecessor.
 * - other: that of another cluster with the same name.
 * - replaced: that of the cluster's successor.
 */
interface Finding {
  readonly kind: 'own' | 'unusable' | 'vacant' | 'other' | 'replaced';
  readonly fault?: string | undefined;
}

const RESTORED: Finding = {
  kind: 'vacant',
  fault: 'has gone back in time: it was restored from a backup, or has lost writes',
};

const OTHER: Finding = {
  kind: 'other',
  fault:
    'has the record of another cluster. After a recovery or restore, that ends within seconds. Otherwise, give each its own',
};

const { renewMs, pollMs, followMs, retryMsMax, claimRetryMs, reportAfterMs } = WITNESS_LIMITS;

/**
 * A member's work on the witness's record: it checks whose record that is, renews it while it
 * leads, and records the claims of its consensus. It does no I/O of its own.
 */
export class RecordKeeper {
  readonly #client: RecordClient;
  readonly #node: WitnessedNode;
  readonly #options: RecordKeeperOptions;
  #finding: Finding = { kind: 'unusable' };
  #judged = 0;
  /** The epochs that the record had reached when the latest request was sent. */
  #reached: readonly (Stamp | undefined)[] = [];
  #seen: Stamp | undefined;
  /** A restored record stays suspect when new claims raise its epoch again. */
  #restoredId: string | undefined;
  #claim: (ClaimRequest & { readonly atMs: number }) | undefined;
  /** The value of `#news` when the latest request was sent. */
  #knownNews = '';
  /** Once in each failover, so that a witness that has become slow still gets to answer. */
  #hasHurried = false;
  /** When a failover last waited for the witness. */
  #awaitedMs = -Infinity;
  #isLeaving = false;
  #problemSinceMs: number | undefined;
  #reported: string | undefined;
  #published = '';

  constructor(client: RecordClient, node: WitnessedNode, options: RecordKeeperOptions) {
    this.#client = client;
    this.#node = node;
    this.#options = options;
    node.watchClaims((claim) => {
      this.#claim = { ...claim, atMs: client.port.nowMs() };
      this.tick();
    });
  }

  /** Undefined unless the record is this cluster's. */
  get record(): WitnessRecord | undefined {
    return this.#finding.kind === 'own' ? this.#client.record : undefined;
  }

  get isReplaced(): boolean {
    return this.#finding.kind === 'replaced';
  }

  /** True while the consensus has not found the record's entry in its log. */
  get isUnverified(): boolean {
    return (this.record?.index ?? 0) > 0 && this.#node.status.witness?.isVerified !== true;
  }

  get problem(): string | undefined {
    const { fault } = this.#finding;
    const ofRecord = fault && this.#client.describe(fault);
    return this.isReplaced ? ofRecord : (this.#client.problem ?? ofRecord);
  }

  /** A node that is about to stop must not win against one that stays. */
  leave(): void {
    this.#isLeaving = true;
  }

  /** Call it after each new status of the node, and each answer of the witness. */
  tick(): void {
    const client = this.#client;
    if (!this.isReplaced && client.answers !== this.#judged) this.#judge();
    this.#hurry();
    if (!client.isBusy) {
      this.#reached = [this.#seen, this.#node.status.witness?.stamp];
      this.#request();
      if (client.isBusy) this.#knownNews = this.#news;
    }
    this.#report();
    this.#publish();
  }

  /** A failover waits for a claim or, before that, for the renewal of a lease that has lapsed. */
  #hurry(): void {
    const client = this.#client;
    if (this.record === undefined) return;
    if (!this.#hasClaimOn(this.record) && this.#options.fence?.need !== 'write') return;
    const nowMs = client.port.nowMs();
    this.#hasHurried &&= nowMs - this.#awaitedMs < WITNESS_LIMITS.patienceMs;
    this.#awaitedMs = nowMs;
    if (!this.#hasHurried) this.#hasHurried = client.hurry();
  }

  #judge(): void {
    const { record, answers, writtenMs } = this.#client;
    this.#judged = answers;
    this.#finding = record === undefined ? this.#withoutRecord() : this.#findingOn(record);
    if (this.record === undefined) return;
    this.#seen = this.record.claims;
    this.#options.fence?.onRenewed(writtenMs);
  }

  #withoutRecord(): Finding {
    if (!this.#client.isMissing) return { kind: 'unusable' };
    const fault = 'has no record: it was deleted, or the nodes do not all use the same witness';
    return this.#reached.some(Boolean) ? { kind: 'vacant', fault } : { kind: 'vacant' };
  }

  #findingOn(record: WitnessRecord): Finding {
    const { name, cluster } = this.#options;
    const history = this.#node.status.history?.id;
    if (record.name !== name) return { kind: 'unusable', fault: foreignText(record) };
    if (cluster.replaces.includes(record.cluster)) return { kind: 'vacant' };
    const isSame = record.cluster === cluster.id;
    // Survivors may have restarted the cluster while they could not reach the witness.
    const isSibling =
      !isSame && record.index > 0 && cluster.replaces.some((id) => record.replaces.includes(id));
    if (isSibling || record.replaces.includes(isSame ? (history ?? '') : cluster.id)) {
      const remedy = this.#options.fence
        ? 'This replica continues in the new one as soon as it can'
        : 'Start this replica empty to join it';
      const fault = `says that another cluster has replaced this one. ${remedy}`;
      return { kind: 'replaced', fault };
    }
    if (!isSame || (record.history ?? history) !== (history ?? record.history)) {
      return OTHER;
    }
    const isRestored = this.#reached.some(
      (it) => it?.id === record.claims.id && it.epoch > record.claims.epoch,
    );
    if (isRestored) this.#restoredId = record.claims.id;
    return record.claims.id === this.#restoredId ? RESTORED : { kind: 'own' };
  }

  #request(): void {
    const client = this.#client;
    const { record } = this;
    if (record !== undefined && this.#hasClaimOn(record)) {
      const { id } = this.#node.status.raft;
      client.replace(() => ({ ...record, claims: withClaim(record.claims, id) }));
    } else if (record !== undefined && (this.#options.fence?.need === 'write' || this.#isTestDue)) {
      client.replace(() => record);
    } else if (!this.#isWriter || !this.#mayWrite) client.poll(this.#pollMs);
    else if (this.#isRenewalDue) client.replace(() => this.#renewed());
  }

  /** A follower writes once, to find a missing permission early. It retries only after its reads. */
  get #isTestDue(): boolean {
    const { hasWritten, isFresh, isFailing } = this.#client;
    if (hasWritten || (isFailing && !isFresh) || this.#isLeaving) return false;
    return this.#node.status.leadership.isServing && this.#isLeaderReady;
  }

  #hasClaimOn({ claims, index }: WitnessRecord): boolean {
    const claim = this.#claim;
    if (claim === undefined || this.#isLeaving) return false;
    const isRecent = this.#client.port.nowMs() - claim.atMs < 2 * claimRetryMs;
    return isRecent && covers(claim, claims) && claim.lastIndex >= index;
  }

  /** The leader writes or, while it has no witness, any node that follows it. */
  get #isWriter(): boolean {
    const { leadership, peers, raft } = this.#node.status;
    if (!leadership.isServing || leadership.term !== raft.term) return false;
    // The leader may never have seen the claim that is missing.
    if (this.#finding === RESTORED) return true;
    const leader = peers.find(({ nodeId }) => nodeId === leadership.leaderId);
    return leadership.role === 'leader' || (leader?.vitals !== undefined && !leader.witness);
  }

  /** A record that is ahead shows that this node no longer leads, unless nobody else renews it. */
  get #mayWrite(): boolean {
    const { kind } = this.#finding;
    if (kind !== 'own' && kind !== 'other') return kind === 'vacant';
    const { record, unchangedMs } = this.#client;
    if (this.isUnverified) return false;
    return (kind === 'own' && !this.#isAhead) || unchangedMs >= record!.waitMs;
  }

  get #isAhead(): boolean {
    return (this.record?.index ?? 0) > this.#node.status.raft.lastIndex;
  }

  get #isRenewalDue(): boolean {
    const { record } = this;
    const { port, writtenMs, failedMs, hasFailedWrite } = this.#client;
    const nowMs = port.nowMs();
    const isUrgent = this.#options.fence?.need !== undefined || record?.index === 0;
    const retryMs = hasFailedWrite ? 2 * renewMs : renewMs;
    if (nowMs - failedMs < (isUrgent ? pollMs : retryMs)) return false;
    if (record === undefined || record.index === 0 || nowMs - writtenMs >= renewMs) return true;
    const { isFenced, isClosed, replicas } = this.#options.succession();
    const isLeader = this.#node.status.leadership.role === 'leader';
    const isRecorded = replicas.every(({ id }) => record.replicas.some((it) => it.id === id));
    const isSame = isRecorded && isFenced === record.isFenced && isClosed === record.isClosed;
    return isLeader && !isSame && (isClosed || nowMs - writtenMs >= claimRetryMs);
  }

  #renewed(): WitnessRecord {
    const { name, cluster, succession } = this.#options;
    const { history, raft } = this.#node.status;
    const { port, record } = this.#client;
    const { kind, fault } = this.#finding;
    if (kind === 'vacant' && fault !== undefined) this.#reportOnce(this.#client.describe(fault));
    const inherited = kind === 'other' ? [] : (record?.replaces ?? []);
    return {
      name,
      cluster: cluster.id,
      history: history?.id,
      replaces: latestReplaced([...cluster.replaces, ...inherited]),
      index: raft.commitIndex,
      term: raft.term,
      claims: this.record?.claims ?? noClaims(port.newId()),
      ...succession(),
    };
  }

  get #isLeaderReady(): boolean {
    const { leadership, peers } = this.#node.status;
    return peers.some((it) => it.nodeId === leadership.leaderId && it.witness?.isReady);
  }

  /** Changes when a follower learns that the witness or its record has changed. */
  get #news(): string {
    const stamp = this.#node.status.witness?.stamp;
    const isReady = this.#isWriter ? this.problem === undefined : this.#isLeaderReady;
    return `${isReady}  ${stamp?.id} ${stamp?.epoch}`;
  }

  get #pollMs(): number {
    const { leadership, peers } = this.#node.status;
    if (leadership.leaderId === NO_NODE || this.#options.fence?.need) return pollMs;
    if (this.#isWriter) return renewMs;
    if (this.#news !== this.#knownNews) return pollMs;
    if (!this.#isLeaderReady) return retryMsMax;
    if (this.problem === undefined) return this.record ? followMs * peers.length : renewMs;
    // Only this node has the problem, so no news will show its end. The interval doubles.
    const lastedMs = this.#client.askedMs - (this.#problemSinceMs ?? Infinity);
    return Math.min(Math.max(renewMs, lastedMs), retryMsMax);
  }

  #report(): void {
    const nowMs = this.#client.port.nowMs();
    const isOutdated = this.#isAhead && this.#isWriter && !this.isUnverified;
    const problem = isOutdated ? this.#client.describe(SHARED_RECORD) : this.problem;
    this.#problemSinceMs = problem === undefined ? undefined : (this.#problemSinceMs ?? nowMs);
    if (nowMs - (this.#problemSinceMs ?? nowMs) >= reportAfterMs) this.#reportOnce(problem!);
    if (problem !== undefined || this.#reported === undefined) return;
    this.#reported = undefined;
    this.#options.onRecovered(this.#client.describe('works again'));
  }

  #reportOnce(problem: string): void {
    // The errors of one outage may all differ, in a port or a request's id.
    const kind = this.#client.isFailing && !this.isReplaced ? 'failing' : problem;
    if (kind !== this.#reported) this.#options.onProblem(problem + this.#caveat);
    this.#reported = kind;
  }

  get #caveat(): string {
    const isAtRisk = !this.#client.hasAnswered && this.#options.succession().isDurable;
    return isAtRisk && this.#node.status.witness?.stamp ? UNCHECKED_DISK : '';
  }

  #publish(): void {
    const { port, requests, failedRequests } = this.#client;
    const { allowsOneCopy, fence } = this.#options;
    const view: WitnessView = {
      description: port.description,
      problem: this.problem,
      requests,
      failedRequests,
      claims: this.record?.claims,
      committed: this.record && { index: this.record.index, term: this.record.term },
      answers: this.#client.answers,
      allowsOneCopy,
      leadUntilMs: this.isReplaced ? 0 : (fence?.leadUntilMs ?? Infinity),
    };
    const text = JSON.stringify(view);
    if (text !== this.#published) this.#node.setWitness(view);
    this.#published = text;
  }
}

const UNCHECKED_DISK = '. Meanwhile, this node cannot check that its disk has the latest writes';
const SHARED_RECORD =
  'knows of later writes than the cluster has: a copy of the cluster uses the same record';

export const foreignText = ({ name }: WitnessRecord): string =>
  `has the record of another application, ${JSON.stringify(name.slice(0, 100))}. Give each its own`;

/** @param ids the latest first */
export const latestReplaced = (ids: readonly (string | undefined)[]): readonly string[] =>
  [...new Set(ids)].filter((id) => id !== undefined).slice(0, WITNESS_LIMITS.replacedMax);
