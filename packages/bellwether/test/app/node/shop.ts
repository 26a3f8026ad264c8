import { openDatabase, type Transactions } from '@bellwether/sqlite';
import { expect, onTestFinished } from 'vitest';
import { type App, joinCluster, type JoinOptions } from '../../../src/app/index.ts';
import { outcomeOf } from '../../support/outcome.ts';

export const SHOP = {
  migrations: [{ name: 'orders', sql: 'CREATE TABLE orders (item)' }],
  transactions: {
    order: (tx, item: string) => tx.run('INSERT INTO orders VALUES (?)', item).lastInsertRowid,
  } satisfies Transactions,
};

export const openShop = (
  app: App,
  options: { readonly importFrom?: string; readonly migrations?: string[] } = {},
) => openDatabase({ app, name: 'shop', ...SHOP, ...options });

/** Starts a replica that is closed when the test ends. */
export async function start(options: JoinOptions): Promise<App> {
  const app = await joinCluster({
    dataDir: ':memory:',
    log: false,
    closeOnSignals: false,
    ...options,
  });
  onTestFinished(() => app.close());
  return app;
}

/** The output of a command that must succeed. */
export async function output(...args: readonly string[]): Promise<string> {
  const { code, out, err } = await outcomeOf(...args);
  expect(code, err).toBe(0);
  return out;
}

/** The message of a command that must fail. */
export async function refusal(...args: readonly string[]): Promise<string> {
  const { code, err } = await outcomeOf(...args);
  expect(code).not.toBe(0);
  return err;
}
