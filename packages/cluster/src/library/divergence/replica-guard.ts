import { realTime, sleep } from '@bellwether/basics';
import type { LogIndex, NodeId } from '@bellwether/raft';
import type { ConsensusClient } from '../../service/channel/consensus-client.ts';
import type { Choice, ComparisonFile, ComparisonRecord } from '../../service/comparison-file.ts';
import { isOfKind, JSON_KINDS, jsonInMessage, jsonMessage } from '../../service/json-message.ts';
import { EMBEDDING_LIMITS } from '../../shared/embedding/limits.ts';
import { ClusterError } from '../../shared/errors.ts';
import type { DivergenceStatus } from '../../shared/service.ts';
import type { Divergence, ReplicaComparison } from '../embedding/replica-comparison.ts';
import { replicasOf } from '../embedding/version-gate.ts';
import { Differences } from './differences.ts';
import { CONSEQUENCES, differencesIn, divergenceStatus, findingText } from './divergence-status.ts';
import { NOT_DETERMINISTIC, type Records } from './divergence-status.ts';
import { type Notice, PeerNotices } from './peer-notices.ts';
import { type CopyParts, PlannedCopy } from './planned-copy.ts';

/** The result of `keepReplica`. */
export interface KeptReplica {
  /** The nodes that have replaced their states. */
  readonly copied: readonly NodeId[];
  /** The nodes that are down or run an earlier release. They copy when that has changed. */
  readonly pending: readonly NodeId[];
}

interface GuardOptions extends CopyParts {
  readonly comparison: ReplicaComparison;
  readonly consensus: ConsensusClient;
  readonly file: ComparisonFile;
  readonly engine: string | undefined;
  readonly selfRepair: boolean;
  readonly onEvent: ((text: string) => void) | undefined;
  readonly onDivergence: (divergence: Divergence, message: string) => void;
  /** This node has diverged and must stop. */
  readonly onOutvoted: (error: ClusterError) => void;
}

/**
 * Exchanges this node's hashes with its peers, and acts on any divergence. A majority decides,
 * unless its members differ among themselves, or different engines may be the cause: a copy would
 * then differ again, and might lack a write that only this node could execute.
 */
export class ReplicaGuard {
  readonly #options: GuardOptions;
  readonly #id: NodeId;
  readonly #notices = new PeerNotices();
  readonly #differences: Differences;
  readonly #copy: PlannedCopy;
  #wasMixed: boolean;
  #copiedIndex: LogIndex;
  /** Undefined until the node has started. */
  #startIndex: LogIndex | undefined;
  #savedText: string;
  #status: DivergenceStatus | undefined;
  #kind: Divergence['kind'] = 'result';
  /** Since when this node has led replicas that differ after a completed upgrade. */
  #upgradedMs: number | undefined;
  #stopTicking: (() => void) | undefined;

  constructor(options: GuardOptions) {
    const { comparison, consensus, file, engine } = options;
    const stored = file.load();
    this.#options = options;
    this.#id = consensus.nodeId;
    this.#differences = new Differences(stored?.differences ?? [], engine);
    this.#copy = new PlannedCopy(options, stored?.choice);
    this.#wasMixed = stored !== undefined && (stored.wasMixed || stored.engine !== engine);
    this.#copiedIndex = stored?.copiedIndex ?? 0;
    this.#savedText = JSON.stringify(stored ?? { ...this.#record, engine: undefined });
    comparison.observe({
      onMessage: (from, bytes) => this.#onMessage(from, bytes),
      onCompared: (peer, own, hash) => this.#differences.onCompared(peer, own, hash),
      // The service's index follows in the same turn.
      onRestored: () => {
        if (this.#startIndex !== undefined) realTime.queueMicrotask(() => this.#onCopied());
      },
    });
  }

  get status(): DivergenceStatus | undefined {
    return this.#status;
  }

  /** The node has replayed its own log. */
  start(): void {
    const { consensus, service, file } = this.#options;
    // The operator who left a request has long stopped waiting for it.
    file.takeRequest();
    this.#startIndex = service.appliedIndex;
    this.#stopTicking = consensus.every(EMBEDDING_LIMITS.comparisonMs, () => this.#tick());
    this.#send();
    this.#updateStatus();
  }

  stop(): void {
    if (this.#stopTicking !== undefined) this.#save();
    this.#stopTicking?.();
    this.#stopTicking = undefined;
  }

  /** Makes the other replicas copy the state of `keep`. @throws ClusterError; the signal's reason */
  async keep(keep: NodeId, signal: AbortSignal): Promise<KeptReplica> {
    const { comparisonMs, noticeMs } = EMBEDDING_LIMITS;
    const until = async (isDone: () => boolean): Promise<void> => {
      while (!isDone() && !signal.aborted) await sleep(comparisonMs);
      signal.throwIfAborted();
    };
    const endMs = realTime.nowMs() + noticeMs;
    const areHeard = (): boolean => this.#members.every((id) => this.#running.includes(id));
    await until(() => this.#status === undefined || areHeard() || realTime.nowMs() >= endMs);
    const refusal = this.#refusalOf(keep);
    if (refusal !== undefined) throw new ClusterError('BAD_OPTIONS', refusal);
    if (!this.#isCopying) this.#choose(keep, this.#members);
    await until(() => !this.#isCopying);
    const choice = this.#copy.choice!;
    if (choice.keep !== keep) {
      throw new ClusterError('BAD_OPTIONS', `node ${choice.keep} was chosen at the same time`);
    }
    return { copied: choice.copied, pending: this.#copy.pendingAmong(this.#members) };
  }

  #refusalOf(keep: NodeId): string | undefined {
    const chosen = this.#isCopying ? this.#copy.choice!.keep : keep;
    if (!this.#members.includes(keep)) {
      return `node ${keep} is not a member: choose among nodes ${this.#members.join(', ')}`;
    }
    if (this.#status === undefined) return 'the replicas are not known to differ';
    if (chosen !== keep) return `the replicas are already copying the state of node ${chosen}`;
    if (this.#running.includes(keep)) return undefined;
    return `node ${keep} is down or runs an earlier release: start or upgrade it first`;
  }

  get #record(): ComparisonRecord {
    return {
      engine: this.#options.engine,
      wasMixed: this.#wasMixed,
      copiedIndex: this.#copiedIndex,
      differences: this.#differences.unresolved,
      choice: this.#copy.choice,
    };
  }

  get #records(): Records {
    return new Map<NodeId, ComparisonRecord>([[this.#id, this.#record], ...this.#notices.live]);
  }

  get #members(): readonly NodeId[] {
    return this.#options.consensus.status.members?.members.map(({ id }) => id) ?? [];
  }

  /** The other members, without those that have handed over their votes and stopped. */
  get #peers(): readonly NodeId[] {
    const replicas = replicasOf(this.#options.consensus.status);
    return replicas.map(({ id }) => id).filter((id) => id !== this.#id);
  }

  get #running(): readonly NodeId[] {
    return [this.#id, ...this.#notices.live.keys()];
  }

  get #isCopying(): boolean {
    return this.#copy.pendingAmong(this.#running).length > 0;
  }

  get #isMixed(): boolean {
    return this.#wasMixed || this.#peers.some((id) => this.#notices.of(id)?.wasMixed);
  }

  /** One engine has executed the entries after this one on all replicas. */
  get #uniformIndex(): LogIndex {
    const notices = this.#peers.flatMap((id) => this.#notices.of(id) ?? []);
    if (notices.some(({ engine }) => engine !== this.#options.engine)) return Infinity;
    return Math.max(this.#startIndex!, ...notices.map(({ startIndex }) => startIndex));
  }

  #onMessage(from: NodeId, bytes: Uint8Array): void {
    if (!isOfKind(JSON_KINDS.replicaNotice, bytes)) return;
    const notice = jsonInMessage(bytes) as Notice;
    if (notice.copiedIndex > (this.#notices.of(from)?.copiedIndex ?? 0)) {
      this.#options.comparison.onPeerRestored(from, notice.copiedIndex);
    }
    this.#notices.add(from, notice);
    this.#differences.onNotice(from, notice);
    if (notice.choice !== undefined) this.#adopt(notice.choice);
    if (notice.engine !== this.#options.engine) this.#wasMixed = true;
  }

  #onCopied(): void {
    this.#copiedIndex = this.#options.service.appliedIndex;
    this.#differences.keepOnly([]);
    if (this.#copy.onRestored()) this.#wasMixed = false;
  }

  #tick(): void {
    const members = this.#members;
    if (members.length > 0) {
      this.#notices.keepOnly(members);
      this.#differences.keepOnly(members);
      this.#options.comparison.keepOnly(members);
    }
    this.#send();
    this.#judge();
    if (this.#wasMixed && this.#holdsSinceUpgrade('equalIndex')) this.#wasMixed = false;
    this.#updateStatus();
    this.#finishUpgrade();
    const mayChoose = this.#status !== undefined && !this.#isCopying;
    if (mayChoose && this.#options.file.takeRequest()) this.#choose(this.#id, members);
    this.#copy.tick(this.#notices.live);
  }

  /** Returns false if the record has not changed. */
  #save(): boolean {
    const record = this.#record;
    const text = JSON.stringify(record);
    if (text === this.#savedText) return false;
    this.#savedText = text;
    this.#options.file.save(record);
    return true;
  }

  #send(): void {
    const { comparison, consensus } = this.#options;
    const hasChanged = this.#save();
    const parts = comparison.unreported.flatMap(({ index, part }) =>
      part ? [[index, part.contents, part.outcomes] as const] : [],
    );
    const isOpen = this.#status !== undefined || this.#copy.pendingAmong(this.#members).length > 0;
    // Only the voters' hashes decide, until replicas differ or have run different engines.
    const kind = hasChanged || isOpen || this.#isMixed ? 'news' : 'routine';
    if (hasChanged || isOpen || parts.length > 0) {
      const isCopying = this.#copy.isCopying || consensus.status.repair?.cause === 'diverged';
      const notice: Notice = { ...this.#record, startIndex: this.#startIndex!, isCopying, parts };
      consensus.sendToPeers(jsonMessage(JSON_KINDS.replicaNotice, notice), kind);
    }
    const report = comparison.report();
    if (report !== undefined) consensus.sendToPeers(report, kind);
  }

  #judge(): void {
    const { comparison } = this.#options;
    const divergence = comparison.judge();
    if (divergence === undefined) return;
    const { verdict, kind } = divergence;
    if (verdict !== 'undecided' && this.#mayMajorityDecide(verdict)) {
      return this.#followMajority({ ...divergence, verdict });
    }
    this.#kind = kind;
    this.#differences.markUnresolved();
    if (verdict !== 'undecided') comparison.skipKnown();
  }

  #mayMajorityDecide(verdict: 'outvoted' | 'outvotes'): boolean {
    if (this.#isMixed || this.#isCopying || this.#copy.isCopying) return false;
    const records = this.#records;
    const own = verdict === 'outvotes' ? [this.#id] : [];
    const majority = [...this.#options.comparison.majority, ...own];
    // A replica that has since copied one of the differing states is no second witness for it.
    const sinceIndex = differencesIn(records)[0]?.index ?? Infinity;
    if (majority.some((id) => (records.get(id)?.copiedIndex ?? 0) >= sinceIndex)) return false;
    const differences = majority.flatMap((id) => records.get(id)?.differences ?? []);
    return !differences.some(({ peer }) => majority.includes(peer));
  }

  #followMajority(found: Divergence & { readonly verdict: 'outvoted' | 'outvotes' }): void {
    const { comparison, consensus, service, onDivergence, onOutvoted } = this.#options;
    const subject = this.#differences.with(found.differing[0]!).difference?.subjects[0];
    const divergence = { ...found, ...(subject !== undefined && { subject }) };
    const finding = findingText(this.#id, divergence, this.#records);
    for (const peer of found.differing) this.#differences.end(peer);
    const isOutvoted = found.verdict === 'outvoted';
    const isRebuilt = isOutvoted && consensus.rebuild(finding, comparison.majority);
    const message = `${finding}. ${CONSEQUENCES[isRebuilt ? 'rebuilt' : found.verdict]}`;
    if (isRebuilt) service.onOutage('rebuild');
    onDivergence(divergence, message);
    if (isOutvoted && !isRebuilt) onOutvoted(new ClusterError('DIVERGED', message));
  }

  #updateStatus(): void {
    const { engine, selfRepair, onEvent, onDivergence } = this.#options;
    const before = this.#status;
    const records = this.#records;
    const pending = this.#copy.pendingAmong(this.#members);
    const known = differencesIn(records);
    const isDecided = known.length > 0 && known.every(({ peer }) => pending.includes(peer));
    const copying = this.#isCopying || isDecided ? this.#copy.choice : undefined;
    const isUpgrade = selfRepair && this.#isMixed;
    const status = divergenceStatus(records, { copying, isUpgrade });
    this.#status = status;
    if (status === undefined) return before && onEvent?.('the replicas no longer differ');
    const { index, nodes, subjects, waitsFor, message, advice } = status;
    if (before?.waitsFor === waitsFor && before.subjects.length >= subjects.length) return;
    const cause = engine === undefined ? `, because ${NOT_DETERMINISTIC}` : '';
    const text = `${message}${cause}: ${advice}`;
    if (waitsFor === 'copies') return onEvent?.(text);
    const differing = nodes.filter((id) => id !== this.#id);
    const subject = subjects[0] !== undefined && { subject: subjects[0] };
    onDivergence({ index, kind: this.#kind, differing, verdict: 'undecided', ...subject }, text);
  }

  #holdsSinceUpgrade(fact: 'equalIndex' | 'sameOutcomesIndex'): boolean {
    const [peers, index] = [this.#peers, this.#uniformIndex];
    return peers.length > 0 && peers.every((id) => this.#differences.with(id)[fact] > index);
  }

  /** Every write had the same outcome everywhere, so any replica has all acknowledged ones. */
  #finishUpgrade(): void {
    const isDue =
      this.#status?.waitsFor === 'upgrade' &&
      this.#options.consensus.status.leadership.role === 'leader' &&
      this.#peers.every((id) => this.#running.includes(id)) &&
      this.#holdsSinceUpgrade('sameOutcomesIndex');
    const nowMs = realTime.nowMs();
    this.#upgradedMs = isDue ? (this.#upgradedMs ?? nowMs) : undefined;
    if (nowMs - (this.#upgradedMs ?? nowMs) < EMBEDDING_LIMITS.upgradeSettlesMs) return;
    // A replica that is also damaged differs in more places than the others.
    const records = this.#records;
    const oddness = (id: NodeId): number =>
      records.get(id)!.differences.reduce((sum, { subjects }) => sum + 1 + subjects.length, 0);
    const nodes = [this.#id, ...this.#peers].sort((a, b) => oddness(a) - oddness(b));
    this.#choose(nodes[0]!, nodes);
  }

  #choose(keep: NodeId, among: readonly NodeId[]): void {
    const { index = 0, timeMs = 0 } = this.#copy.choice ?? {};
    this.#adopt({
      index: Math.max(index, this.#options.service.appliedIndex),
      timeMs: Math.max(timeMs + 1, realTime.wallMs()),
      keep,
      nodes: among.filter((id) => id !== keep),
      copied: [],
    });
    this.#send();
  }

  /** A choice ends the mixture, so one upgrade causes at most one automatic copy. */
  #adopt(choice: Choice): void {
    if (this.#copy.merge(choice) && choice.keep === this.#id) this.#wasMixed = false;
  }
}
