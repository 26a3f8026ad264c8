import { once } from 'node:events';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { AppClock } from '../../src/objects/clock/app-clock.ts';
import { errorsOf, gate, useReplicas } from './replicas.ts';

const replicas = useReplicas();

describe('an application', () => {
  it('closes once, leaves no session, and refuses new jobs', async () => {
    const app = await replicas.join('a');
    const closed = once(app, 'close');
    expect(app.close()).toBe(app[Symbol.asyncDispose]());
    await closed;
    expect(app.client.state).toBe('closed');
    expect(() => app.singleton('late', () => undefined)).toThrow(/the app is closed/);
    await expect(app.lock('late').acquire()).rejects.toMatchObject({ code: 'closed' });
  });

  it('logs the loss of its session', async () => {
    const app = await replicas.join('one');
    await replicas.server.expireSession(app.client);
    await expect.poll(() => replicas.lines.join('')).toMatch(/WARN.*the session has ended/);
  });

  it('logs a background error that has no listener, and survives a listener that throws', async () => {
    const app = await replicas.join('a');
    app.singleton('broken', () => Promise.reject(new Error('no mail')), { restartDelayMs: 5 });
    await expect.poll(() => replicas.lines.join('')).toMatch(/singleton "broken" failed.*no mail/s);
    app.on('error', () => {
      throw new Error('bad listener');
    });
    const errors = errorsOf(app);
    await expect.poll(() => errors).toContain('singleton "broken": no mail');
    expect(replicas.lines.join('')).toContain('bad listener');
  });
});

describe('members', () => {
  it('lists the replicas in the same order everywhere, and reports changes', async () => {
    const a = await replicas.join('a', { version: 1 });
    const events: string[] = [];
    for (const event of ['join', 'update', 'leave'] as const) {
      a.members.on(event, ({ name, metadata }) =>
        events.push(`${event} ${name} ${metadata.version}`),
      );
    }
    const b = await replicas.join('b', { version: 1 });
    expect(b.members.list()).toMatchObject([
      { name: 'a', isSelf: false },
      { name: 'b', isSelf: true, id: b.replica.id },
    ]);
    await expect.poll(() => a.members.size).toBe(2);
    await Promise.all([
      b.members.setMetadata({ version: 3 }),
      b.members.setMetadata({ version: 2 }),
    ]);
    expect(b.members.get(b.replica.id)?.metadata).toEqual({ version: 2 });
    await expect.poll(() => events.at(-1)).toBe('update b 2');
    await b.close();
    await expect.poll(() => events.at(-1)).toBe('leave b 2');
    expect(events[0]).toBe('join b 1');
  });

  it('holds blamed work back until a replacement has finished its join', async () => {
    const a = await replicas.join('a');
    const [first] = a.members.list();
    const updates: unknown[] = [];
    a.members.on('update', (member) => updates.push(member));
    const loading = gate();
    const start = vi.spyOn(AppClock, 'start').mockImplementationOnce(async (...values) => {
      await loading.opened;
      return AppClock.start(...values);
    });
    onTestFinished(() => start.mockRestore());
    const joining = replicas.join('b', { version: 1 });
    await expect.poll(() => a.members.size).toBe(2);
    const second = a.members.list()[1]!;
    const path = `${a.root}/members/${second.id}`;
    const stored = async () => String((await a.client.getData(path)).data);
    const suspicion = { count: 1, startedMs: 0, noticedMs: Date.now() - 2_000, trialMs: 5_000 };
    const whyWait = () => a.context.crashGate.whyWait(suspicion)?.because;
    expect(await stored()).toBe('{"name":"b","metadata":{"version":1},"isLoading":true}');
    expect(whyWait()).toBe('replacement');

    loading.open();
    await joining;
    await expect.poll(whyWait, { timeout: 10_000 }).toBeUndefined();
    expect(await stored()).toBe('{"name":"b","metadata":{"version":1}}');
    expect(a.members.lastLoadedMs).toBe((await a.client.exists(path))!.mtime);
    expect([updates, a.members.list()]).toEqual([[], [first, second]]);
  });

  it('joins again, with the latest metadata, after its session has expired', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    await a.members.setMetadata('new');
    await replicas.server.expireSession(a.client);
    for (const { members } of [a, b]) {
      await expect.poll(() => members.list()).toMatchObject([{ name: 'b' }, { metadata: 'new' }]);
    }
  });

  it('refuses metadata that is too large or not JSON, and reports failing listeners', async () => {
    const app = await replicas.join('a');
    const large = app.members.setMetadata('x'.repeat(70_000));
    await expect(large).rejects.toMatchObject({ code: 'PROPOSAL_TOO_LARGE' });
    await expect(replicas.join('b', 1n)).rejects.toMatchObject({ code: 'BAD_OPTIONS' });
    const errors = errorsOf(app);
    app.members.on('change', () => {
      throw new Error('thrown');
    });
    await app.members.setMetadata(1);
    expect(errors).toEqual(['a listener of members: thrown']);
  });
});

describe('locks and semaphores', () => {
  it.each([
    ['lock', 1],
    ['semaphore', 3],
  ] as const)(
    'a %s admits %i at a time, also in one process, and leaves nothing',
    async (kind, most) => {
      const [a, b] = [await replicas.join('a'), await replicas.join('b')];
      const full = gate();
      let [inside, peak] = [0, 0];
      const uses = [a, a, a, b, b, a, a, b].map((app) => {
        const lock = kind === 'lock' ? app.lock('invoice:7/é') : app.semaphore('invoice:7/é', most);
        return lock.use(async () => {
          peak = Math.max(peak, ++inside);
          if (inside === most) full.open();
          await full.opened;
          await app.client.sync();
          inside--;
        });
      });
      await Promise.all(uses);
      expect(peak).toBe(most);
      await expect.poll(() => a.client.getAllChildrenNumber(`${a.root}/${kind}s`)).toBe(0);
    },
  );

  it('leaves no znodes or watches after errors, timeouts and releases', async () => {
    const app = await replicas.join('a');
    const { watchCount } = app.client;
    const tokens = [];
    for (let i = 0; i < 3; i++) tokens.push(await app.lock('x').use((hold) => hold.fencingToken));
    expect(tokens).toEqual([...new Set(tokens)].sort((x, y) => x - y));
    await expect(app.lock('y').use(() => Promise.reject(new Error('no')))).rejects.toThrow('no');
    const hold = await app.lock('z').acquire();
    expect(await app.lock('z').tryAcquire()).toBeUndefined();
    await expect(app.lock('z').acquire({ timeoutMs: 50 })).rejects.toThrow(/held by "a"/);
    await hold.release();
    await expect.poll(() => app.client.getAllChildrenNumber(`${app.root}/locks`)).toBe(0);
    await expect.poll(() => app.client.watchCount).toBe(watchCount);
  });

  it('keeps a held lock during close, until its work ends', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    const [entered, done] = [gate(), gate()];
    const using = a.lock('x').use(async () => {
      entered.open();
      await done.opened;
      return a.lock('nested').use(() => 'finished');
    });
    await entered.opened;
    const closing = a.close();
    expect(await b.lock('x').tryAcquire()).toBeUndefined();
    done.open();
    expect(await using).toBe('finished');
    await closing;
  });

  it('refuses bad names and counts', async () => {
    const app = await replicas.join('a');
    expect(() => app.lock('')).toThrow(/lock name must be a string/);
    expect(() => app.semaphore('s', 0)).toThrow(/leases is 0/);
  });
});

describe('a queue', () => {
  it('delivers values by priority, and again after a failure', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    await a.queue('mail').put({ to: 'late' });
    await a.queue('mail').put({ to: 'urgent' }, { priority: 1 });
    const queue = b.queue<{ to: string }>('mail');
    await expect(queue.use(() => Promise.reject(new Error('no')))).rejects.toThrow('no');
    expect(await queue.use(({ value }) => value.to)).toBe('urgent');
    const item = await queue.take();
    expect(await queue.tryTake()).toBeUndefined();
    await item.complete();
    expect([item.value, await queue.size()]).toEqual([{ to: 'late' }, 0]);
    await expect(a.queue('mail').put(undefined)).rejects.toMatchObject({ code: 'BAD_OPTIONS' });
  });

  it('on close, ends waiting consumers and lets a busy one complete', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    await a.queue('mail').put(1);
    const [entered, done] = [gate(), gate()];
    const busy = a.queue('mail').use(() => (entered.open(), done.opened));
    await entered.opened;
    const waiting = a.queue('mail').take();
    const closing = a.close();
    await expect(waiting).rejects.toMatchObject({ code: 'STOPPED' });
    done.open();
    await Promise.all([busy, closing]);
    expect(await b.queue('mail').size()).toBe(0);
  });
});
