import type { FailoverPhase } from '@bellwether/cluster/internal';
import { FAILOVER_PHASES } from '@bellwether/cluster/internal';
import type { NodeId, Role, Term } from '@bellwether/raft';
import type { Act } from './acts.ts';

/** A failover's start time and the end times of its completed phases. */
export interface FailoverView {
  readonly beganMs: number;
  readonly endedMs: Readonly<Partial<Record<FailoverPhase, number>>>;
}

const PAST_KEPT = 10;

/** Returns the time span of each non-empty phase. The last one may still be in progress. */
export function phasesOf({ beganMs, endedMs }: FailoverView, nowMs: number) {
  let fromMs = beganMs;
  return FAILOVER_PHASES.flatMap((phase, at) => {
    const before = FAILOVER_PHASES[at - 1];
    if (before !== undefined && endedMs[before] === undefined) return [];
    const bar = { phase, fromMs, toMs: endedMs[phase] ?? nowMs };
    fromMs = bar.toMs;
    return bar.toMs > bar.fromMs ? [bar] : [];
  });
}

/** Tracks a failover across the cluster, from the fault to the first write after it. */
export class FailoverWatch {
  #leaderId: NodeId = 0;
  #term: Term = 0;
  /** The current failover. It is tentative until the leader itself fails or the term changes. */
  #change: FailoverView | undefined;
  #isConfirmed = false;
  #past: readonly FailoverView[] = [];

  /** Recent failovers, oldest first; the last may be in progress. */
  get all(): readonly FailoverView[] {
    return this.#change === undefined || !this.#isConfirmed
      ? this.#past
      : [...this.#past, this.#change];
  }

  /** Records a fault, which starts a failover if it affects the leader. */
  onFault(act: Act, nowMs: number): void {
    const isOfNode = 'node' in act;
    const affected = isOfNode ? [act.node] : [act.from, act.to];
    if (!affected.includes(this.#leaderId)) return;
    this.#change ??= { beganMs: nowMs, endedMs: {} };
    this.#isConfirmed ||= isOfNode;
  }

  /** Records a repair. A fault that no node has noticed was not a failover. */
  onRepair(): void {
    if (this.#change?.endedMs.suspect === undefined) this.clear();
  }

  /** Every running node has a leader again, so a failed pre-vote was not a failover. */
  onCalm(): void {
    const ended = this.#change?.endedMs;
    if (ended?.suspect !== undefined && ended.confirm === undefined) this.clear();
  }

  reset(): void {
    this.clear();
    this.#past = [];
  }

  clear(): void {
    this.#change = undefined;
    this.#isConfirmed = false;
  }

  onNode(id: NodeId, node: { role: Role; term: Term; isServing: boolean }, nowMs: number): void {
    const { role, term, isServing } = node;
    if (role === 'preCandidate') this.#end('suspect', nowMs);
    if (role === 'candidate' && term > this.#term) this.#end('confirm', nowMs);
    if (role !== 'leader' || term < this.#term) return;
    if (term > this.#term) {
      this.#end('elect', nowMs);
      this.#term = term;
      this.#leaderId = id;
    }
    if (isServing && this.#change?.endedMs.elect !== undefined) this.#end('catchUp', nowMs);
  }

  /** Records a confirmed write. Returns true if it completes a failover. */
  onConfirmed(nowMs: number): boolean {
    if (this.#change?.endedMs.catchUp === undefined) return false;
    this.#end('serve', nowMs);
    this.#past = [...this.#past.slice(1 - PAST_KEPT), this.#change];
    this.clear();
    return true;
  }

  /** Ends a phase. Earlier phases that were not observed get zero duration. */
  #end(phase: FailoverPhase, nowMs: number): void {
    const { beganMs, endedMs } = this.#change ?? { beganMs: nowMs, endedMs: {} };
    if (endedMs[phase] !== undefined) return;
    const passed = FAILOVER_PHASES.slice(0, FAILOVER_PHASES.indexOf(phase) + 1);
    const ended = passed.map((each) => [each, endedMs[each] ?? nowMs] as const);
    this.#change = { beganMs, endedMs: Object.fromEntries(ended) };
    this.#isConfirmed ||= phase !== 'suspect';
  }
}
