import { existsSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePortBlock } from '@bellwether/testbed';
import { expect, it } from 'vitest';
import { scratchDirectory } from '../../support/scratch.ts';
import { openShop, output, start } from './shop.ts';

it('takes complete backups after a release whose first migration failed', async () => {
  const [dataDir, file] = [scratchDirectory(), join(scratchDirectory(), 'app.backup')];
  const bad = await start({ dataDir });
  await expect(openShop(bad, { migrations: ['DROP TABLE none'] })).rejects.toThrow('no such table');
  await bad.close();

  const rolledBack = await start({ dataDir });
  await rolledBack.backup(file);
  await output('restore', file, '--to', join(scratchDirectory(), 'restored'));
  await openShop(rolledBack);
  await rolledBack.close();
  await expect((await start({ dataDir })).backup(file)).rejects.toThrow('app.backup.partial');
});

it('marks an offline backup as partial if the directory lacks a database', async () => {
  const [dataDir, file] = [scratchDirectory(), join(scratchDirectory(), 'app.backup')];
  const port = await findFreePortBlock(4);
  const discovery = [`127.0.0.1:${port}`, `127.0.0.1:${port + 2}`];
  const [holder, other] = await Promise.all([
    start({ discovery, port, dataDir: scratchDirectory() }),
    start({ discovery, port: port + 2, dataDir }),
  ]);
  await openShop(holder);
  await Promise.all([other.close(), holder.close()]);
  await expect(output('backup', file, '--all', '--from', dataDir)).rejects.toThrow();
  expect([existsSync(file), existsSync(`${file}.partial`)]).toEqual([false, true]);
});

it('finds the data of a dataDir that has only one numbered folder', async () => {
  const [dataDir, scratch] = [scratchDirectory(), scratchDirectory()];
  const app = await start({ dataDir: join(scratch, 'data') });
  await (await openShop(app)).transaction('order', 'tea');
  await app.close();
  renameSync(join(scratch, 'data'), join(dataDir, '7400'));
  expect(await output('inspect', dataDir)).toMatch(/1 +orders/);
  await output('backup', join(scratch, 'app.backup'), '--all', '--from', dataDir);
  expect(await output('recover', dataDir, '--in-place', '--yes')).toContain(
    `Recovered into ${join(dataDir, '7400')};`,
  );
  expect(await (await openShop(await start({ dataDir }))).transaction('order', 'jam')).toBe(2);
});
