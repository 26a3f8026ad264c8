import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { openDatabase } from '@bellwether/sqlite';
import { findFreePorts } from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
import { scratchDirectory } from '../../support/scratch.ts';
import { openShop, output, refusal, SHOP, start } from './shop.ts';

const HISTORY = 'SELECT * FROM _bellwether_migrations';

describe('a standalone database', { timeout: 60_000 }, () => {
  it('moves in from the same dataDir, and is never replaced by an empty one', async () => {
    const dataDir = scratchDirectory();
    const standalone = await openDatabase({ dataDir, ...SHOP });
    await standalone.transaction('order', 'tea');
    const history = await standalone.all(HISTORY);
    await standalone.close();
    const app = await start({ dataDir });
    await expect(openShop(app)).rejects.toThrow(`add importFrom: ${JSON.stringify(dataDir)}`);
    expect(await app.removeGroup('shop')).toBe(false);
    const running = await openDatabase({ dataDir, ...SHOP });
    await expect(openShop(app, { importFrom: dataDir })).rejects.toThrow('stop that node first');
    await running.close();
    await expect(openShop(app)).rejects.toThrow('add importFrom');
    const db = await openShop(app, { importFrom: dataDir });
    expect([await db.transaction('order', 'jam'), await db.all(HISTORY)]).toEqual([2, history]);
    await app.close();
    expect(await refusal('recover', dataDir, '--check')).toContain('Name a folder instead');
    expect(await output('inspect', dataDir)).toContain('or an application, have their data in');
    const again = await openShop(await start({ dataDir }));
    expect(await again.transaction('order', 'egg')).toBe(3);
  });

  it('moves in through a backup if one directory may lack writes', async () => {
    const directory = scratchDirectory();
    const peers = (await findFreePorts(2)).map((port, at) => ({
      id: at + 1,
      host: '127.0.0.1',
      port,
    }));
    const dbs = await Promise.all(
      peers.map(({ id }) =>
        openDatabase({ id, peers, dataDir: join(directory, `n${id}`), ...SHOP }),
      ),
    );
    await dbs[0]!.transaction('order', 'tea');
    const history = await dbs[0]!.all(HISTORY);
    await dbs[1]!.backup(join(directory, 'shop.db'));
    await Promise.all(dbs.map((db) => db.close()));
    const app = await start({ dataDir: scratchDirectory() });
    await expect(openShop(app, { importFrom: join(directory, 'n1') })).rejects.toThrow(
      '1 of 2 voters',
    );
    const db = await openShop(app, { importFrom: join(directory, 'shop.db') });
    expect([await db.transaction('order', 'jam'), await db.all(HISTORY)]).toEqual([2, history]);
  });

  it('is described by inspect, as is its backup, and never saved as an empty tree', async () => {
    const directory = scratchDirectory();
    const [dataDir, file] = [join(directory, 'data'), join(directory, 'shop.db')];
    const db = await openDatabase({ dataDir, ...SHOP });
    await db.transaction('order', 'tea');
    await db.run('CREATE TABLE "a\u001B[2J\u009B" (x)');
    await db.backup(file);
    await db.close();
    const before = readdirSync(directory, { recursive: true });
    for (const path of [dataDir, file]) {
      const text = await output('inspect', path);
      expect(text).toMatch(
        /database +2 tables[^]*migrations +1;[^]*0 +a\\u001b\[2J\\u009b\n +1 +orders/,
      );
      expect(text).not.toContain('znodes');
    }
    expect(await refusal('backup', `${file}2`, '--from', dataDir)).toContain('backupStoppedNodes');
    expect(readdirSync(directory, { recursive: true })).toEqual(before);
  });
});
