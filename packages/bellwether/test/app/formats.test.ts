import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { joinCluster } from '../../src/app/index.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { errorsOf, useReplicas } from './replicas.ts';

const replicas = useReplicas();
const REFUSED = { code: 'newerFormat' };

describe("the format of an application's znodes", () => {
  it('is 1 unless the root has another number', async () => {
    const { client, root } = await replicas.join('a');
    expect(String((await client.getData(root)).data)).toBe('{"format":1}');
    await client.setData(root, 'a note of the user');
    await replicas.join('b');
    expect(String((await client.getData(root)).data)).toBe('a note of the user');
    await client.setData(root, '{"format":2}');
    await expect(replicas.join('c')).rejects.toThrow(`${root} has format 2`);
  });

  it('is checked in a new session, as after a restore on servers', async () => {
    const app = await replicas.join('a');
    const errors = errorsOf(app);
    const closed = new Promise<void>((resolve) => app.once('close', resolve));
    await app.client.setData(app.root, '{"format":2}');
    await replicas.server.expireSession(app.client);
    await closed;
    expect(errors.join()).toContain('has format 2');
  });

  it('is checked by restore', async () => {
    const app = await joinCluster({ dataDir: ':memory:', log: false, closeOnSignals: false });
    onTestFinished(() => app.close());
    const file = join(scratchDirectory(), 'backup');
    await app.client.setData(app.root, '{"format":2}');
    await app.backup(file);
    await app.map('m').set('k', 1);
    await expect(app.restore(file)).rejects.toMatchObject(REFUSED);
    expect(await app.map('m').read('k')).toBe(1);
  });
});

describe('unknown data is not taken for empty', () => {
  it('by a cron job', async () => {
    const app = await replicas.join('a');
    const [errors, work, path] = [errorsOf(app), vi.fn<() => void>(), `${app.root}/crons/job`];
    await app.client.ensurePath(path);
    await app.client.setData(path, '{"claims":[]}');
    const job = app.cron('job', '* * * * * *', work);
    await expect.poll(() => errors[0]).toContain(`${path} holds data of an unknown format`);
    await expect(job.status()).rejects.toMatchObject(REFUSED);
    expect(String((await app.client.getData(path)).data)).toBe('{"claims":[]}');
    expect(work).not.toHaveBeenCalled();
  });

  it("by a map's conditional writes, or by a counter", async () => {
    const app = await replicas.join('a');
    const [errors, map, counter] = [errorsOf(app), app.map<number>('m'), app.counter('c')];
    await Promise.all([map.set('k', 1), counter.add()]);
    await app.client.setData(`${app.root}/maps/m/k`, '#2 1');
    await expect(map.update('k', (n = 0) => n + 1)).rejects.toMatchObject(REFUSED);
    await expect(map.compareAndSet('k', undefined, 1)).rejects.toMatchObject(REFUSED);
    expect(await map.delete('k')).toBe(true);
    await app.client.create(`${app.root}/counters/c/0.5_0000000009`, '');
    await expect(counter.read()).rejects.toMatchObject(REFUSED);
    await counter.add();
    expect(errors.at(-1)).toContain('counters/c holds data of an unknown format');
  });
});
