/* What the text of a write and the sizes of the tables say about it, whatever its parameters are. */
import { TIME_LIMITS } from '../limits.ts';
import type { Classified } from '../sql/classify.ts';
import { type Costs, isMaintenance, mayRunQueries } from '../sql/costs.ts';

export interface Review {
  /** What must precede its proposal. */
  readonly needs: 'nothing' | 'briefTry' | 'wholeTry';
  /** False if it takes the same time in any state. */
  readonly dependsOnData: boolean;
  /** The number of its statements up to the last that may be long. */
  readonly suspects: number;
  /** Until a try has measured it. */
  readonly load: number;
}

/**
 * A load is what a write that is on its way may add to the tables, or to the replicas' work, in
 * rows. Once they add up to this, a bound or a try would be outdated.
 */
export const FULL_LOAD = TIME_LIMITS.backlogRows;

export const loadOf = (rows: number, tookMs: number): number =>
  Math.min(FULL_LOAD, rows + Math.floor((FULL_LOAD * tookMs) / TIME_LIMITS.backlogMs));

const MAY_LOOP = /\b(?:select|update|delete)\b/i;
/** A table's known size holds until this many rows have been added. */
const ADDED_ROWS_MAX = 16;

/** @param costs undefined if the file cannot be read */
export function reviewOf(statements: readonly Classified[], costs: Costs | undefined): Review {
  let [suspects, rows] = [0, 0];
  let [dependsOnData, hasDefined, hasCopied, isUnknown] = [false, false, false, false];
  let hasTrigger = false;
  for (let at = 0; at < statements.length; at++) {
    const statement = statements[at]!;
    // An earlier statement may have dropped an index, or filled a table.
    let visits = hasDefined ? undefined : costs?.visitsOf(statement);
    if (visits === undefined) {
      const mayFire = statement.kind === 'insert' && (hasTrigger || costs?.visitsOf(statement));
      visits = mayFire || mayRunQueries(statement) || MAY_LOOP.test(statement.sql) ? Infinity : 0;
      isUnknown ||= visits > 0;
    } else if (visits > 0 && (hasCopied || rows > ADDED_ROWS_MAX)) visits = Infinity;
    rows += statement.listedRows;
    if (isMaintenance(statement) || statement.kind === 'createTable') hasDefined = true;
    hasTrigger ||= statement.kind === 'define' && /\btrigger\b/i.test(statement.sql);
    if (visits === 0) continue;
    dependsOnData = true;
    const copies = statement.inserts !== 'never' && /\bselect\b/i.test(statement.sql);
    hasCopied ||= copies;
    const mayBeLong = isMaintenance(statement)
      ? mayRunQueries(statement) && (visits === Infinity || costs!.graceMsOf(statement) < Infinity)
      : copies || visits > TIME_LIMITS.unwatchedRowsMax;
    if (mayBeLong) suspects = at + 1;
  }
  const load = hasDefined ? FULL_LOAD : Math.min(FULL_LOAD, rows);
  const isBrief = !hasDefined && !isUnknown;
  const needs = suspects === 0 ? 'nothing' : isBrief ? 'briefTry' : 'wholeTry';
  return { needs, dependsOnData, suspects, load };
}

/** For each statement, a number that grows with the tables that it reads. */
export const extentsOf = (statements: readonly Classified[], costs: Costs): number[] =>
  statements.map((it) => (isMaintenance(it) ? 0 : (costs.visitsOf(it) ?? costs.namedRowsOf(it))));
