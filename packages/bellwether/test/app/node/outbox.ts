import type { Queries } from '@bellwether/sqlite';
import { expect } from 'vitest';
import type { AppQueue } from '../../../src/app/index.ts';

export const PATIENT = { timeout: 30_000 };

/** Completes all items, and returns their values. */
export async function takeAll(queue: AppQueue): Promise<unknown[]> {
  const values: unknown[] = [];
  while ((await queue.size()) > 0) await queue.use(({ value }) => values.push(value));
  return values;
}

export function commit(db: Queries, queue: AppQueue, ...values: unknown[]): Promise<void> {
  const items = values.map((value) => ({ value }));
  return db.transaction((transaction) => queue.putMany(items, { transaction }));
}

export async function untilMarked(db: Queries): Promise<void> {
  const sql = 'SELECT position FROM __bellwether_outbox WHERE relayed_ms IS NULL';
  await expect.poll(() => db.all(sql), PATIENT).toEqual([]);
}
