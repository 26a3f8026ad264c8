/*
 * Before version 4, an entry cannot say that a whole number is a REAL. While a member has such a
 * version, the statement converts the number itself, so that the result is the same.
 */
import type { CallOptions } from '@bellwether/cluster';
import type { DatabaseCluster } from '../machine/database-cluster.ts';
import { SqlCache } from '../sql/cache.ts';
import { classify } from '../sql/classify.ts';
import { type BoundStatement, type Command, hasWholeReal } from '../sql/command-codec.ts';
import { REAL_VERSION } from '../sql/commands.ts';
import { endOf, type Insertion, tokensOf, withInsertions } from '../sql/tokens.ts';
import type { Outcome } from '../sql/writer.ts';
import type { ResultSet } from '../types.ts';

/** Unlike a CAST, a sum has no affinity. It is spelt in a way that programs do not use. */
const [BEFORE, AFTER] = ['(', '+0.0e0)'];
const CONVERSION = /\(([?:@$][^\s()+]*)\+0\.0e0\)/g;

/** Each use of a parameter, with the position of its value. */
const usesOf = new SqlCache((sql) => {
  const { names } = classify(sql).placeholders;
  return [...tokensOf(sql)]
    .filter(({ type }) => type === 'variable')
    .map((token, at) => ({ token, at: names?.indexOf(token.text.slice(1)) ?? at }));
});

/** Proposes a command in a form that all members can apply. */
export function proposeToAll(
  cluster: DatabaseCluster,
  command: Command,
  options: CallOptions,
): Promise<Outcome> {
  const isNew = 'statements' in command && command.statements.some(hasWholeReal);
  if (!isNew || cluster.lowestVersion >= REAL_VERSION) return cluster.propose(command, options);
  const statements = command.statements.map(withConversions);
  return cluster.propose({ ...command, statements } as Command, options).then(withOwnNames);
}

function withConversions<S extends BoundStatement>(statement: S): S {
  if (!hasWholeReal(statement)) return statement;
  const { sql, values } = statement;
  const insertions = usesOf
    .get(sql)
    .filter(({ at }) => typeof values[at] === 'number')
    .flatMap(({ token }): Insertion[] => [
      [token.start, BEFORE],
      [endOf(token), AFTER],
    ]);
  return {
    ...statement,
    sql: withInsertions(sql, insertions),
    values: values.map((it) => (Number.isSafeInteger(it) ? BigInt(it as number) : it)),
  };
}

/** A column without an alias is named after its text. */
function withOwnNames(outcome: Outcome): Outcome {
  if (!outcome.ok || outcome.value === undefined) return outcome;
  const value = (outcome.value as ResultSet[]).map((result) => ({
    ...result,
    columns: result.columns.map((name) => name.replaceAll(CONVERSION, '$1')),
  }));
  return { ...outcome, value };
}
