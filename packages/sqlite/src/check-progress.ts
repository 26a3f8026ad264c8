import type { CheckedPart } from '@bellwether/cluster/internal';
import type { CheckResult, Outcome } from './sql/writer.ts';

const SUBJECT_LENGTH_MAX = 100;

/** Kept beside the results, whose fields must stay those that earlier releases hash. */
const places = new WeakMap<CheckResult, CheckedPart['place']>();

/** Follows the passes in which the replicas compare their contents. It is not replicated. */
export class CheckProgress {
  /** Where the current pass continues; '' between passes. */
  cursor = '';
  /** True if there has been a write, or a check out of order, since the last pass began. */
  needsPass = false;
  /** The duration of the last check. */
  tookMs = 0;
  #pass = 0;
  /** Undefined if this replica has missed a part of the pass. */
  #step: number | undefined;

  onCheck(cursor: string, outcome: Outcome, tookMs: number): void {
    this.tookMs = tookMs;
    if (cursor !== this.cursor) {
      this.needsPass = true;
      // A replica that starts asks for a pass, which follows the current one.
      if (cursor === '') return;
      this.#step = undefined;
    } else if (cursor === '') {
      this.needsPass = false;
      this.#pass += 1;
      this.#step = 0;
    }
    const result = outcome.ok ? (outcome.value as CheckResult) : undefined;
    this.cursor = result?.next ?? '';
    if (result === undefined || this.#step === undefined) return;
    places.set(result, { pass: this.#pass, step: this.#step++, isLast: result.next === '' });
  }
}

export function describeCheck(outcome: Outcome): CheckedPart | undefined {
  if (!outcome.ok) return undefined;
  const result = outcome.value as CheckResult;
  return {
    subject: result.subject.slice(0, SUBJECT_LENGTH_MAX).replaceAll(/[\p{C}\p{Zl}\p{Zp}]/gu, '?'),
    contents: Number.parseInt(result.hash.slice(0, 12), 16),
    outcomes: result.outcomeHash,
    place: places.get(result),
  };
}
