import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { GroupBackups } from '@bellwether/cluster/internal';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { scratchDirectory } from '../../support/scratch.ts';
import { commit, PATIENT, takeAll, untilMarked } from './outbox.ts';
import { openShop, output, start } from './shop.ts';

const FIXTURE = readFileSync(
  new URL('../../testdata/outbox-format-1.sql', import.meta.url),
  'utf8',
);

async function open(dataDir = scratchDirectory()) {
  const app = await start({ dataDir });
  return { app, db: await openShop(app), queue: app.queue('mail') };
}

describe('the outbox', { timeout: 60_000 }, () => {
  it('reads format 1, deletes expired rows, and stops at a later format', async () => {
    const { app, db, queue } = await open();
    await db.exec(FIXTURE);
    await untilMarked(db);
    expect(await takeAll(queue)).toEqual(['urgent', { to: 'anna' }]);
    expect(await takeAll(app.queue('a"b'))).toEqual(['overdue']);
    expect(await db.all('SELECT 1 FROM __bellwether_outbox')).toHaveLength(3);

    const reported = new Promise((resolve) => app.once('error', resolve));
    await db.transaction(async (transaction) => {
      await queue.put('unknown', { transaction });
      await transaction.run('UPDATE __bellwether_outbox SET format = 2 WHERE position = 4');
    });
    expect(await reported).toMatchObject({ code: 'OUTBOX_STUCK', cause: { code: 'newerFormat' } });
    expect(await queue.size()).toBe(0);
  });

  it.each(['absent', 'kept', 'expired'])(
    'restores an item that was relayed during the backup, with earlier rows %s',
    async (earlier) => {
      const { app, db, queue } = await open();
      if (earlier !== 'absent') {
        await commit(db, queue, 'done');
        await takeAll(queue);
        await untilMarked(db);
      }
      if (earlier === 'expired') await db.run('DELETE FROM __bellwether_outbox');
      // This call comes after the snapshot of the queues, and before that of the database.
      const image = vi.spyOn(GroupBackups.prototype, 'image');
      onTestFinished(() => image.mockRestore());
      image.mockImplementationOnce(async function (this: GroupBackups, ...args) {
        await commit(db, queue, 'during');
        await untilMarked(db);
        return this.image(...args);
      });
      const [file, dataDir] = [join(scratchDirectory(), 'backup'), join(scratchDirectory(), 'new')];
      await app.backup(file);
      await commit(db, queue, 'too late');
      await app.close();

      await output('restore', file, '--to', dataDir);
      const restored = await open(dataDir);
      await expect.poll(() => restored.queue.size(), PATIENT).toBe(1);
      await commit(restored.db, restored.queue, 'new');
      expect(await takeAll(restored.queue)).toEqual(['during', 'new']);
    },
  );

  it('puts the items again that a restore of only the queues has removed', async () => {
    const { app, db, queue } = await open();
    const file = join(scratchDirectory(), 'backup');
    await commit(db, queue, 1);
    await queue.size();
    await app.backup(file);
    await commit(db, queue, 2);
    await untilMarked(db);
    await app.restore(file, { keepGroups: true });
    expect(await takeAll(queue)).toEqual([1, 2]);
  });

  it('skips and repeats nothing after the database alone has gone back', async () => {
    const { app, db, queue } = await open();
    const importFrom = join(scratchDirectory(), 'shop.db');
    await commit(db, queue, 1);
    await untilMarked(db);
    await db.backup(importFrom);
    await commit(db, queue, 2);
    expect(await takeAll(queue)).toEqual([1, 2]);
    await db.close();
    await app.removeGroup('shop');
    await commit(await openShop(app, { importFrom }), queue, 3, 4);
    expect(await takeAll(queue)).toEqual([3, 4]);

    await app.close();
    const copy = await start({ dataDir: scratchDirectory() });
    await commit(await openShop(copy, { importFrom }), copy.queue('mail'), 5);
    expect(await takeAll(copy.queue('mail'))).toEqual([5]);
  });
});
