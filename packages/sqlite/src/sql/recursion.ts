/**
 * Bounds recursive common table expressions. No time limit applies to a committed write, so one that
 * follows a cycle in the data must end by a count of steps, which is the same on every replica.
 */
import { SqlError } from '../errors.ts';
import { SQL_LIMITS } from '../limits.ts';
import type { Connection } from './connection.ts';
import { commonTableAt, findOutside, sourcesOf } from './syntax.ts';
import { closingOf, endOf, fold, type Insertion, nameOf, type Tokens } from './tokens.ts';
import { withInsertions } from './tokens.ts';
import type { Watch } from './watch.ts';

export const STEP = '_bellwether_step';

/** Counts the steps of one statement at a time. */
export class RecursionLimit {
  #steps = 0;

  constructor(
    connection: Connection,
    watch: Watch,
    stepsMax: number = SQL_LIMITS.recursionStepsMax,
  ) {
    connection.define(STEP, { deterministic: false, varargs: false }, () => {
      if (++this.#steps <= stepsMax) return watch.tick();
      throw new SqlError(
        'SQL_TOO_LARGE',
        `a recursive query took more than ${stepsMax} steps: ` +
          'check it for a cycle, or give it a LIMIT',
      );
    });
  }

  startStatement(): void {
    this.#steps = 0;
  }
}

/** Adds a counting condition to each recursive SELECT. `sql` is the source of the tokens. */
export function withCountedSteps(sql: string, tokens: Tokens): string {
  const insertions = tokens.flatMap((_, at) =>
    recursiveSelectsAt(tokens, at).flatMap(conditionFor),
  );
  const { start } = tokens[0]!;
  return withInsertions(
    sql,
    insertions.map(([offset, text]) => [offset - start, text]),
  );
}

/** The SELECTs that read their own table, if a common table starts here. */
function recursiveSelectsAt(tokens: Tokens, start: number): Tokens[] {
  const at = commonTableAt(tokens, start);
  if (at < 0) return [];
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
