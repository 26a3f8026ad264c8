import { type Operation, PlainSqlite, summaryOf, RandomSql } from '@bellwether/testbed';
import { inspect } from 'node:util';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { SqlError } from '../../src/errors.ts';
import {
  batchCommand,
  type Command,
  scriptCommand,
  transactionCommand,
} from '../../src/sql/commands.ts';
import type { Gate } from '../../src/sql/executor.ts';
import { asInteger } from '../../src/sql/values.ts';
import type { Outcome } from '../../src/sql/writer.ts';
import type { Statement, Transaction } from '../../src/types.ts';
import { Replica, temporaryFile } from './replica.ts';

const SEEDS = await fc.sample(fc.noBias(fc.nat()), {
  numRuns: Number(process.env['BELLWETHER_SQL_SEEDS'] ?? 3),
});
const OPERATIONS = 400;

function caught(tx: Transaction, statements: Statement[]): unknown[] {
  return statements.map(({ sql, params = [] }) => {
    try {
      const { changes, rows } = tx.run(sql, params);
      return { changes, rows: rows.map((row) => Object.values(row)) };
    } catch (error) {
      return { code: (error as SqlError).code };
    }
  });
}

function commandOf({ kind, statements }: Operation): Command {
  if (kind === 'script') return scriptCommand(statements.map(({ sql }) => sql).join(';\n'));
  return kind === 'caught' ? transactionCommand(kind, [statements]) : batchCommand(statements);
}

/** A function in the log has the values of version 1, where a whole number is an INTEGER. */
function asApplied(operation: Operation): Operation {
  if (operation.kind !== 'caught') return operation;
  const statements = operation.statements.map(({ sql, params }) => ({
    sql,
    params: params?.map(asInteger),
  }));
  return { ...operation, statements };
}

/** Commits and ticks at random, and sometimes loses its run in a crash and applies it again. */
function applyUnsteadily(replica: Replica, log: readonly Command[], random: RandomSql): Outcome {
  if (random.below(6) === 0) replica.commit();
  if (random.below(25) === 0) replica.reopen();
  const { executor } = replica.writer;
  const ticking: Gate = (it) =>
    executor.visitsOf(it) > 0 && executor.canWatch(it)
      ? { limitMs: Infinity, isWhole: true }
      : undefined;
  // A bound sets changes() to 0 in a write that does not ask to keep it.
  const readsChanges = inspect(log.slice(replica.index), { depth: 3 }).includes('changes()');
  executor.gate = readsChanges || random.below(3) === 0 ? undefined : ticking;
  while (replica.index < log.length - 1) replica.apply(log[replica.index]!);
  return replica.apply(log.at(-1)!);
}

it.each(SEEDS)('agrees with plain SQLite, wherever runs end (seed %i)', (seed) => {
  const random = new RandomSql(seed);
  const plain = new PlainSqlite(temporaryFile());
  const [steady, unsteady] = [new Replica({ caught }), new Replica({ caught })];
  const log: Command[] = [];
  let successes = 0;
  while (log.length < OPERATIONS) {
    const operation = log.length === 0 ? random.setup() : random.operation();
    const label = operation.statements.map(({ sql }) => sql).join('; ');
    log.push(commandOf(operation));
    const outcome = steady.apply(log.at(-1)!);
    expect(summaryOf(outcome), label).toEqual(plain.perform(asApplied(operation)));
    expect(applyUnsteadily(unsteady, log, random), label).toEqual(outcome);
    if (outcome.ok) successes++;
  }
  expect(successes).toBeGreaterThan(OPERATIONS / 10);
  expect(unsteady.checks()).toEqual(steady.checks());
  for (const sql of plain.contentQueries()) {
    expect(unsteady.values(sql), sql).toEqual(plain.rows(sql).flat());
  }
  expect(unsteady.values('PRAGMA integrity_check')).toEqual(['ok']);
  plain.close();
});

it.each(SEEDS.slice(0, Math.ceil(SEEDS.length / 3)))(
  'gives random SQL the same values on two replicas (seed %i)',
  (seed) => {
    const random = new RandomSql(seed);
    const [steady, unsteady] = [new Replica({ caught }), new Replica({ caught })];
    const volatile = ['random() % 30', 'last_insert_rowid()', 'changes()', 'unixepoch() % 30'];
    const log = [commandOf(random.setup())];
    steady.apply(log[0]!);
    while (log.length < OPERATIONS) {
      const { kind, statements } = random.operation();
      const changed = statements.map(({ sql, params }) => ({
        sql: sql.replaceAll('?', () => `coalesce(${volatile[random.below(4)]}, ?)`),
        params,
      }));
      log.push(commandOf({ kind, statements: changed }));
      expect(applyUnsteadily(unsteady, log, random)).toEqual(steady.apply(log.at(-1)!));
    }
    expect(unsteady.checks()).toEqual(steady.checks());
  },
);
