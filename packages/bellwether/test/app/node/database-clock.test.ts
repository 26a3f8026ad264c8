import { expect, it } from 'vitest';
import { scratchDirectory } from '../../support/scratch.ts';
import { SLOW } from './handler-calls.ts';
import { openShop, start } from './shop.ts';

const HOUR_MS = 3_600_000;

it("SQL has the application's time, also where the voters' clocks differ from it", async () => {
  const app = await start({ dataDir: scratchDirectory() });
  const db = await openShop(app);
  // A new database learns a moment later that its members can read a write that carries its time.
  await expect.poll(() => db.cluster.lowestVersion, SLOW).toBeGreaterThan(1);
  const hoursAhead = (timeMs: unknown) => Math.round((Number(timeMs) - Date.now()) / HOUR_MS) + 0;
  for (const hours of [8, -8, 0]) {
    app.client.runtime.wallMs = () => Date.now() + hours * HOUR_MS;
    await expect.poll(() => hoursAhead(app.wallMs()), SLOW).toBe(hours);
    const write = 'INSERT INTO orders VALUES (unixepoch() * 1000) RETURNING item';
    const rows = [
      await db.get('SELECT unixepoch() * 1000 AS item'),
      await db.get(write),
      await db.transaction((tx) => tx.get(write)),
    ];
    expect(rows.map((row) => hoursAhead(row?.['item']))).toEqual([hours, hours, hours]);
  }
}, 60_000);
