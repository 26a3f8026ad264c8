import type { LogIndex, NodeId } from '@bellwether/raft';
import { EMBEDDING_LIMITS } from '../../shared/embedding/limits.ts';
import { decodeReport, encodeReport, type Finding } from './comparison-report.ts';
import type { Applied } from './machine.ts';
import type { ResultSample } from './result-sample.ts';
import { hashOf } from './structural-hash.ts';
import type { CheckedPart, DatabaseFacts } from '../database-facts.ts';

/** Describes replicas that applied the same commands but got different results or states. */
export interface Divergence {
  /** The first command after which the replicas are known to differ. */
  readonly index: LogIndex;
  /** Whether the command's results differ, or the states after it. */
  readonly kind: Finding['kind'];
  readonly differing: readonly NodeId[];
  /** For a database: a part that differs, such as 'table orders'. */
  readonly subject?: string;
  /**
   * - outvoted: a majority of the voters agrees, and this node differs.
   * - outvotes: this node agrees with the majority.
   * - undecided: no majority can decide; see `status.divergence`.
   */
  readonly verdict: 'outvoted' | 'outvotes' | 'undecided';
}

export interface ComparisonOptions {
  readonly nodeId: NodeId;
  /** results: command results. state: also the whole state, every `stateEvery` entries. */
  readonly what: 'results' | 'state';
  readonly stateEvery: number;
  /** The current voters, including this node if it is one. */
  readonly voters: () => readonly NodeId[];
  readonly database?: Pick<DatabaseFacts, 'describeCheck'> | undefined;
  /** Without one, all results are compared. */
  readonly sample?: ResultSample | undefined;
}

export interface OwnFinding extends Finding {
  readonly part?: CheckedPart | undefined;
}

interface Observer {
  /** Receives every message of a peer. */
  onMessage(from: NodeId, bytes: Uint8Array): void;
  onCompared(peer: NodeId, own: OwnFinding, hash: number): void;
  onRestored(): void;
}

/** A unique number for each index and kind. */
const keyOf = ({ index, kind }: Pick<Finding, 'index' | 'kind'>): number =>
  index * 2 + (kind === 'state' ? 1 : 0);

/**
 * Compares this node's state machine with its peers'. Every node compares itself with all others and
 * decides only for itself.
 */
export class ReplicaComparison {
  readonly #options: ComparisonOptions;
  /** This node's own findings by key, oldest first. */
  readonly #own = new Map<number, OwnFinding>();
  #unreported: OwnFinding[] = [];
  #observer: Observer | undefined;
  /** The index of each node's latest finding. */
  readonly #latest = new Map<NodeId, LogIndex>();
  /** The peers' hashes by key, oldest first. */
  readonly #others = new Map<NodeId, Map<number, number>>();
  /** This node's first finding after `#settledIndex` that differs from a peer's. */
  #first: Finding | undefined;
  /** Index of the latest difference in which this node was right. Later ones are judged afresh. */
  #settledIndex: LogIndex = 0;
  /** True after one check without a majority. More peers may report before the next. */
  #isSecondCheck = false;
  #reportedVerdict: Divergence['verdict'] | undefined;

  /** The majority of the last verdict. */
  majority: readonly NodeId[] = [];

  constructor(options: ComparisonOptions) {
    this.#options = options;
  }

  /** The findings of the next report. */
  get unreported(): readonly OwnFinding[] {
    return this.#unreported;
  }

  observe(observer: Observer): void {
    this.#observer = observer;
  }

  onOutcome(index: LogIndex, applied: Applied<unknown>): void {
    if (this.#options.sample?.has(index) === false) return;
    this.#spend(() => this.#addOutcome(index, applied));
  }

  #spend<T>(work: () => T): T {
    const { sample } = this.#options;
    return sample === undefined ? work() : sample.spend(work);
  }

  #addOutcome(index: LogIndex, applied: Applied<unknown>): void {
    const hash = hashOf(applied.outcome === 'done' ? applied.result : applied.error);
    const { database } = this.#options;
    const part = applied.outcome === 'done' ? database?.describeCheck(applied.result) : undefined;
    this.#add({ index, kind: 'result', hash, part });
  }

  /** True if `onState` must be called for this index. */
  isStateDue(index: LogIndex): boolean {
    return this.#options.what === 'state' && index % this.#options.stateEvery === 0;
  }

  onState(index: LogIndex, hash: number): void {
    this.#add({ index, kind: 'state', hash });
  }

  /** A snapshot has replaced the state, so this node's earlier findings are obsolete. */
  onRestored(): void {
    this.#own.clear();
    this.#unreported = [];
    this.#first = undefined;
    this.#isSecondCheck = false;
    this.#reportedVerdict = undefined;
    this.#observer?.onRestored();
  }

  /** A snapshot at `index` has replaced a peer's state, so its earlier hashes have no vote. */
  onPeerRestored(peer: NodeId, index: LogIndex): void {
    const theirs = this.#others.get(peer);
    const keyMax = keyOf({ index, kind: 'state' });
    for (const key of theirs?.keys() ?? []) if (key <= keyMax) theirs?.delete(key);
  }

  /** Forgets former members. A peer that is ahead may have joined in an entry still to come. */
  keepOnly(members: readonly NodeId[]): void {
    const ownIndex = this.#latest.get(this.#options.nodeId) ?? 0;
    for (const id of this.#others.keys()) {
      if (members.includes(id) || (this.#latest.get(id) ?? 0) > ownIndex) continue;
      this.#others.delete(id);
      this.#latest.delete(id);
    }
  }

  /** Gives no further verdict on the findings so far. */
  skipKnown(): void {
    this.#settledIndex = this.#latest.get(this.#options.nodeId) ?? 0;
    this.#first = undefined;
    this.#isSecondCheck = false;
    this.#reportedVerdict = undefined;
  }

  /** Encodes the findings since the last call; undefined if there are none. */
  report(): Uint8Array | undefined {
    const findings = this.#unreported;
    this.#unreported = [];
    return this.#spend(() => (findings.length === 0 ? undefined : encodeReport(findings)));
  }

  onReport(from: NodeId, bytes: Uint8Array): void {
    this.#observer?.onMessage(from, bytes);
    this.#spend(() => this.#addReport(from, bytes));
  }

  #addReport(from: NodeId, bytes: Uint8Array): void {
    const theirs = this.#others.get(from) ?? new Map<number, number>();
    this.#others.set(from, theirs);
    for (const finding of decodeReport(bytes)) {
      const key = keyOf(finding);
      theirs.set(key, finding.hash);
      trim(theirs);
      const own = this.#own.get(key);
      this.#latest.set(from, finding.index);
      if (own === undefined) continue;
      this.#observer?.onCompared(from, own, finding.hash);
      this.#compare(own, finding.hash);
    }
  }

  /** Returns the verdict on the first difference, if it has changed. Called periodically. */
  judge(): Divergence | undefined {
    const divergence = this.#first === undefined ? undefined : this.#judge(this.#first);
    if (divergence === undefined) return undefined;
    if (divergence.verdict === this.#reportedVerdict) {
      const hasPassed = (id: NodeId): boolean => (this.#latest.get(id) ?? 0) >= divergence.index;
      // No further vote will come, but a later difference may have a majority.
      const isFinal = divergence.verdict === 'undecided' && this.#options.voters().every(hasPassed);
      if (isFinal) this.skipKnown();
      return undefined;
    }
    this.#reportedVerdict = divergence.verdict;
    if (divergence.verdict === 'outvotes') this.#settle(divergence);
    return divergence;
  }

  #settle({ index, differing }: Divergence): void {
    this.#settledIndex = index;
    this.#findNextDifference(differing);
  }

  /** Finds the next difference, ignoring the nodes that were just found to be wrong. */
  #findNextDifference(wrong: readonly NodeId[]): void {
    this.#first = undefined;
    this.#isSecondCheck = false;
    this.#reportedVerdict = undefined;
    for (const [id, theirs] of this.#others) {
      if (wrong.includes(id)) continue;
      for (const [key, hash] of theirs) {
        const own = this.#own.get(key);
        if (own !== undefined) this.#compare(own, hash);
      }
    }
  }

  #add(finding: OwnFinding): void {
    this.#latest.set(this.#options.nodeId, finding.index);
    const key = keyOf(finding);
    this.#own.set(key, finding);
    trim(this.#own);
    this.#unreported.push(finding);
    if (this.#unreported.length > EMBEDDING_LIMITS.findingsKept) this.#unreported.shift();
    for (const [id, theirs] of this.#others) {
      const hash = theirs.get(key);
      if (hash === undefined) continue;
      this.#observer?.onCompared(id, finding, hash);
      this.#compare(finding, hash);
    }
  }

  #compare(own: Finding, hash: number): void {
    if (own.hash === hash || own.index <= this.#settledIndex) return;
    if (this.#first === undefined || own.index < this.#first.index) this.#first = own;
  }

  #judge(first: Finding): Divergence | undefined {
    const key = keyOf(first);
    const opinions = new Map<NodeId, number>();
    for (const [id, theirs] of this.#others) {
      const hash = theirs.get(key);
      if (hash !== undefined) opinions.set(id, hash);
    }
    const differing = [...opinions].filter(([, hash]) => hash !== first.hash).map(([id]) => id);
    // The peers' hashes for that index have been evicted.
    if (differing.length === 0) {
      this.#findNextDifference([]);
      return undefined;
    }
    const { index, kind } = first;
    const verdict = this.#verdict(first.hash, opinions);
    if (verdict !== undefined) return { index, kind, differing, verdict };
    if (this.#isSecondCheck) return { index, kind, differing, verdict: 'undecided' };
    this.#isSecondCheck = true;
    return undefined;
  }

  /** Returns undefined while there is no majority. */
  #verdict(
    own: number,
    opinions: ReadonlyMap<NodeId, number>,
  ): 'outvoted' | 'outvotes' | undefined {
    const voters = this.#options.voters();
    const votes = new Map<number, number>();
    for (const [id, hash] of [...opinions, [this.#options.nodeId, own] as const]) {
      if (voters.includes(id)) votes.set(hash, (votes.get(hash) ?? 0) + 1);
    }
    const winner = [...votes].find(([, count]) => count * 2 > voters.length);
    if (winner === undefined) return undefined;
    this.majority = [...opinions.keys()].filter((id) => opinions.get(id) === winner[0]);
    return winner[0] === own ? 'outvotes' : 'outvoted';
  }
}

/** Call it after each insertion. */
export function trim(map: Map<number, unknown>): void {
  if (map.size <= EMBEDDING_LIMITS.findingsKept) return;
  for (const oldest of map.keys()) {
    map.delete(oldest);
    return;
  }
}
