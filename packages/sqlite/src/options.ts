import { isAsyncFunction, isGeneratorFunction } from 'node:util/types';
import { kindOf, problemInOptions, type KnownOptions, type OptionRule } from '@bellwether/basics';
import { ClusterError } from '@bellwether/cluster';
import {
  APP_GROUP_OPTIONS,
  checkRemovedOptions,
  CLUSTER_OPTIONS,
  DISCOVERY_OPTIONS,
} from '@bellwether/cluster/internal';
import type { SqliteOptions } from './types.ts';

type Values = Readonly<Record<string, unknown>>;
type Known = Readonly<Record<string, OptionRule>>;

const SQLITE_OPTIONS: KnownOptions<SqliteOptions> = {
  migrations: true,
  transactions: true,
  importFrom: 'text',
  signal: 'signal',
  statementTimeoutMs: 'positive',
  transactionTimeoutMs: 'positive',
  slowStatementMs: 'positive',
};

const NODE_OPTIONS: Known = { ...CLUSTER_OPTIONS, ...DISCOVERY_OPTIONS };

/**
 * Checks the options of `openDatabase`, except for the values that `Cluster.start` checks.
 *
 * @returns the options of the node or the group
 * @throws ClusterError BAD_OPTIONS, listing every problem
 */
export function checkDatabaseOptions(given: unknown): Values {
  if (typeof given !== 'object' || given === null || Array.isArray(given)) {
    refuse([`options must be an object like { dataDir: './data' }, not ${kindOf(given)}`]);
  }
  checkRemovedOptions(given);
  const entries = Object.entries(given as object).filter(([, value]) => value !== undefined);
  const values: Values = Object.fromEntries(entries);
  refuse([
    ...problemsInPlace(values),
    ...problemsInMigrations(values['migrations'] ?? []),
    ...problemsInTransactions(values['transactions'] ?? {}),
    ...(values['importFrom'] === '' ? ['importFrom: must be a path'] : []),
  ]);
  return Object.fromEntries(entries.filter(([name]) => !Object.hasOwn(SQLITE_OPTIONS, name)));
}

/** @throws ClusterError BAD_OPTIONS */
export function checkTransactions(transactions: unknown): void {
  refuse(problemsInTransactions(transactions));
}

function refuse(problems: readonly string[]): void {
  if (problems.length > 0) throw new ClusterError('BAD_OPTIONS', problems.join('; '));
}

function problemsInNames(values: Values, known: Known): readonly string[] {
  const problem = problemInOptions(values, { ...known, ...SQLITE_OPTIONS });
  return problem === undefined ? [] : [problem];
}

function problemsInPlace(values: Values): readonly string[] {
  if ('app' in values) return problemsInApp(values);
  return 'clusterHost' in values ? problemsInGroup(values) : problemsInNode(values);
}

function problemsInApp(values: Values): readonly string[] {
  const { checkSnapshots: _checks, ...own } = APP_GROUP_OPTIONS;
  const ofApp = Object.keys(values).filter(
    (name) => Object.hasOwn(NODE_OPTIONS, name) && !Object.hasOwn(own, name),
  );
  if (ofApp.length > 0) {
    return [`${ofApp.join(', ')}: cannot be used with app, whose node the database shares`];
  }
  return [
    ...problemsInNames(values, { ...own, app: true, name: true }),
    ...('groupHost' in Object(values['app']) ? [] : ['app: must be `await joinCluster()`']),
    ...(typeof values['name'] === 'string' ? [] : ["name: must name the database, like 'shop'"]),
  ];
}

function problemsInNode(values: Values): readonly string[] {
  if ('name' in values) return ['name: requires clusterHost or app'];
  if ('id' in values && !('peers' in values) && !('discovery' in values)) {
    return ['id: requires peers'];
  }
  const { stateMachine: _machine, checkSnapshots: _checks, ...node } = NODE_OPTIONS;
  return problemsInNames(values, { ...node, app: true, clusterHost: true });
}

function problemsInGroup(values: Values): readonly string[] {
  const { group } = Object(values['clusterHost']) as { group?: unknown };
  const ofHost = Object.keys(values).filter(
    (name) => Object.hasOwn(NODE_OPTIONS, name) && name !== 'signal' && name !== 'onEvent',
  );
  if (ofHost.length > 0) return [`${ofHost.join(', ')}: cannot be used with clusterHost`];
  return [
    ...problemsInNames(values, { clusterHost: true, name: true, onEvent: true }),
    ...(typeof group === 'function' ? [] : ['clusterHost: must be a started ClusterHost']),
    ...(typeof values['name'] === 'string' ? [] : ["name: must be the name of the host's group"]),
  ];
}

function problemsInMigrations(migrations: unknown): readonly string[] {
  if (!Array.isArray(migrations))
    return [`migrations: must be an array, not ${kindOf(migrations)}`];
  return Array.from(migrations).flatMap((migration: unknown, at) => {
    const { name, sql } = Object(migration) as Values;
    const isNamed = typeof name === 'string' && typeof sql === 'string';
    if (typeof migration === 'string' || isNamed) return [];
    return [`migrations[${at}]: must be SQL or { name, sql }, with strings for both`];
  });
}

function problemsInTransactions(transactions: unknown): readonly string[] {
  if (typeof transactions !== 'object' || transactions === null || Array.isArray(transactions)) {
    return [`transactions: must be an object of functions, not ${kindOf(transactions)}`];
  }
  return Object.entries(transactions).flatMap(([name, body]: [string, unknown]) => {
    const where = `transactions.${name}`;
    if (typeof body !== 'function') return [`${where}: must be a function, not ${kindOf(body)}`];
    if (!isAsyncFunction(body) && !isGeneratorFunction(body)) return [];
    return [
      `${where}: must not be async or a generator, because the methods of tx are synchronous. ` +
        'Pass an async function to db.transaction() instead',
    ];
  });
}
