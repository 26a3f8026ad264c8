/**
 * Bounds recursive common table expressions. No time limit applies to a committed write, so one that
 * follows a cycle in the data must end by a count of steps, which is the same on every replica.
 */
import { realTime } from '@bellwether/basics';
import { SqlError } from '../errors.ts';
import { SQL_LIMITS, TIME_LIMITS } from '../limits.ts';
import type { Connection } from './connection.ts';
import { Postponed } from './failures.ts';
import { findOutside, sourcesOf } from './syntax.ts';
import { closingOf, fold, keyAt, nameOf, type Token, type Tokens } from './tokens.ts';

export const STEP = '_bellwether_step';

const STEPS_PER_PROGRESS = 64;

/** Counts the steps of one statement at a time. */
export class RecursionLimit {
  #onProgress: (() => void) | undefined;
  #steps = 0;

  constructor(connection: Connection, stepsMax: number = SQL_LIMITS.recursionStepsMax) {
    connection.define(STEP, { deterministic: false, varargs: false }, () => {
      if (++this.#steps % STEPS_PER_PROGRESS === 0) this.#onProgress?.();
      if (this.#steps <= stepsMax) return 1;
      throw new SqlError(
        'SQL_TOO_LARGE',
        `a recursive query took more than ${stepsMax} steps: ` +
          'check it for a cycle, or give it a LIMIT',
      );
    });
  }

  /** Runs a query on the event loop. @throws Postponed if its recursion takes too long for that */
  briefly<T>(run: () => T): T {
    let untilMs: number | undefined;
    this.#onProgress = () => {
      const nowMs = realTime.nowMs();
      if (nowMs > (untilMs ??= nowMs + TIME_LIMITS.inlineQueryMsMax)) throw new Postponed('costly');
    };
    try {
      return run();
    } finally {
      this.#onProgress = undefined;
    }
  }

  startStatement(): void {
    this.#steps = 0;
  }
}

type Insertion = readonly [offset: number, text: string];

/** Adds a counting condition to each recursive SELECT. `sql` is the source of the tokens. */
export function withCountedSteps(sql: string, tokens: Tokens): string {
  const insertions = tokens.flatMap((_, at) =>
    recursiveSelectsAt(tokens, at).flatMap(conditionFor),
  );
  let from = 0;
  const parts = insertions
    .sort(([a], [b]) => a - b)
    .map(([offset, text]) => sql.slice(from, (from = offset - tokens[0]!.start)) + text);
  return parts.join('') + sql.slice(from);
}

/** The SELECTs that read their own table, if "name [(columns)] AS (body)" starts here. */
function recursiveSelectsAt(tokens: Tokens, start: number): Tokens[] {
  if (!['with', 'recursive', ','].includes(keyAt(tokens, start - 1))) return [];
  if (nameOf(tokens[start]) === '') return [];
  let at = keyAt(tokens, start + 1) === '(' ? closingOf(tokens, start + 1) + 1 : start + 1;
  if (keyAt(tokens, at++) !== 'as') return [];
  while (['not', 'materialized'].includes(keyAt(tokens, at))) at++;
  if (keyAt(tokens, at) !== '(') return [];
  const body = tokens.slice(at + 1, closingOf(tokens, at));
  if (findOutside(body, 0, 'limit') >= 0) return [];
  const name = fold(nameOf(tokens[start]));
  return selectsAfterUnion(body).filter((select) => sourcesOf(select).includes(name));
}

/** Each ends with its WHERE clause, if it has one. */
function selectsAfterUnion(body: Tokens): Tokens[] {
  const selects: Tokens[] = [];
  for (let at = findOutside(body, 0, 'union'); at >= 0; at = findOutside(body, at + 1, 'union')) {
    const end = findOutside(
      body,
      at + 1,
      'union',
      'except',
      'intersect',
      'group',
      'having',
      'order',
    );
    selects.push(body.slice(at + 1, end < 0 ? body.length : end));
  }
  return selects;
}

function conditionFor(select: Tokens): Insertion[] {
  const where = select[findOutside(select, 0, 'where')];
  const end = endOf(select.at(-1)!);
  if (where === undefined) return [[end, ` WHERE ${STEP}()`]];
  return [
    [endOf(where), ` ${STEP}() AND (`],
    [end, ')'],
  ];
}

const endOf = ({ start, text }: Token): number => start + text.length;
