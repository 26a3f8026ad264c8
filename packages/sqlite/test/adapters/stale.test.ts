import { findFreePorts } from '@bellwether/testbed';
import { Kysely, sql } from 'kysely';
import { expect, it } from 'vitest';
import { drizzle } from '../../src/drizzle.ts';
import { dialect } from '../../src/kysely.ts';
import type { Queries } from '../../src/types.ts';
import { newDataDir, open } from './open.ts';

const READERS = [
  async (from: Queries) =>
    (await sql`SELECT 1 AS one`.execute(new Kysely({ dialect: dialect(from) }))).rows,
  (from: Queries) => drizzle(from).all('SELECT 1 AS one'),
];

it('without a quorum, Kysely and Drizzle read only through the stale view', async () => {
  const peers = (await findFreePorts(3)).map((port, at) => {
    return { id: at + 1, host: '127.0.0.1', port };
  });
  const database = await open({ id: 1, peers, dataDir: newDataDir() });
  for (const read of READERS) {
    expect(await read(database.stale)).toEqual([{ one: 1 }]);
    await expect(read(database.with({ timeoutMs: 20 }))).rejects.toSatisfy(
      (error: Error) => ((error.cause ?? error) as { code: string }).code === 'TIMED_OUT',
    );
  }
});
