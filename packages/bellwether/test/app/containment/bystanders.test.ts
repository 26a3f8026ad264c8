import { describe, expect, it } from 'vitest';
import { roleRecordPath } from '../../../src/objects/jobs/job-figures.ts';
import { deploy, SLOW } from './deployment.ts';

describe('a job that ends its process', { timeout: 120_000 }, () => {
  it('is told apart from a job that shared its replica', async () => {
    const { arm, until, slotsOf, replace, figures } = await deploy('memory', 'singleton', {
      metadata: 'with a good job',
    });
    await until('good', 1);
    await arm('throwLater');
    for (const crashes of [1, 2, 3]) {
      await expect.poll(() => figures('singletons/bad'), SLOW).toMatchObject({ crashes });
      if (crashes < 3) await replace(slotsOf('strikes').at(-1)!);
    }
    await until('good', slotsOf('good').length + 2);
    expect(await figures('crons/good')).toMatchObject({ heldSinceMs: undefined });
    expect((await figures('singletons/bad')).heldSinceMs).toBeDefined();
  });

  it.each(['throw', 'close'])('an item, by %s, is held back from the survivors', async (fault) => {
    const { app, until, slotsOf, replace } = await deploy('memory', 'queue', {
      drainTimeoutMs: 100,
    });
    const queue = app.queue('q');
    await queue.put(fault, { attempts: 2 }).catch(() => undefined);
    await expect.poll(() => queue.status(), SLOW).toMatchObject({ suspects: 1, workers: 2 });
    expect(slotsOf('strikes')).toHaveLength(1);
    await replace(slotsOf('strikes')[0]!);
    await until('strikes', 2);
    await expect
      .poll(() => queue.failed(), SLOW)
      .toMatchObject([{ failure: { reason: 'crashed' } }]);
  });

  it('starts after restartTimeoutMs if no replica returns', async () => {
    const { app, arm, until, figures } = await deploy('memory', 'singleton', {
      restartTimeoutMs: 3_000,
    });
    await arm('exit');
    await until('HELD_BACK', 1);
    await expect
      .poll(async () => (await figures('singletons/bad')).heldBackReason)
      .toMatch(/^it ended its replica .* with exit code 1/);
    await app.map('flags').delete('fault');
    await until('works', 2);
  });
});

it.for([
  ['throw', 'memory'],
  ['exitZero', 'dataDir'],
  ['close', 'memory'],
  ['throw', 'servers'],
] as const)(
  'healthy work moves at once when other code ends its replica by %s, with %s',
  { timeout: 180_000 },
  async ([fault, mode]) => {
    // No timeout can move the work within a wait of this test.
    const more = { sessionTimeoutMs: 60_000, drainTimeoutMs: 100 };
    const { app, until, untilEnded, slotsOf, command, start } = await deploy(
      mode,
      'bystanders',
      more,
    );
    const record = async () =>
      (await app.client.getData(roleRecordPath(`${app.root}/singletons/good`))).data.toString();
    await app.queue('q').put('long', { attempts: 1 });
    await until('item', 1);
    for (const work of ['item', 'works', 'item', 'item']) {
      const slots = slotsOf(work);
      command(slots.at(-1)!, fault);
      await until(work, slots.length + 1);
      // It may still drain its item, for which a kill would be a death without an explanation.
      await untilEnded(slots.at(-1)!);
      await start(slots.at(-1)!);
      await expect.poll(record, SLOW).not.toContain('suspicion');
      await expect
        .poll(() => app.queue('q').status(), SLOW)
        .toMatchObject({ workers: 3, running: 1 });
      await until('lasted', slotsOf('lasted').length + 1);
    }
    await app.map('flags').set('finish', true);
    await expect.poll(() => app.queue('q').status(), SLOW).toMatchObject({ totals: { done: 1 } });
    expect(slotsOf('HELD_BACK')).toEqual([]);
  },
);

it(
  'a healthy singleton moves at once each time that its replica is killed',
  { timeout: 120_000 },
  async () => {
    const { app, until, slotsOf, kill, start } = await deploy('memory', 'singleton');
    const record = async () =>
      (await app.client.getData(roleRecordPath(`${app.root}/singletons/bad`))).data.toString();
    for (const starts of [2, 3, 4]) {
      const slot = slotsOf('works').at(-1)!;
      await kill(slot);
      await until('works', starts);
      await start(slot);
      await expect.poll(record).not.toContain('suspicion');
    }
    expect(slotsOf('HELD_BACK')).toEqual([]);
  },
);

it(
  'replicas that stop together keep their majority for a running item',
  { timeout: 120_000 },
  async () => {
    const more = { minCopies: 2, drainTimeoutMs: 60_000 };
    const { app, until, slotsOf, terminateAll } = await deploy('dataDir', 'queue', more);
    await app.queue('q').put('slow');
    await until('strikes', 1);
    await app.close();
    terminateAll();
    await until('finished', 1);
    expect(slotsOf('ITEM_FAILED')).toEqual([]);
  },
);

it.each(['queue', 'long cron'])(
  'replicas that stop one by one keep the majority for a running job, and none follows: %s',
  { timeout: 120_000 },
  async (kind) => {
    const more = { minCopies: 2, drainTimeoutMs: 60_000 };
    const { app, arm, connect, until, slotsOf, start, terminate } = await deploy(
      'dataDir',
      kind,
      more,
    );
    if (kind === 'queue') await app.queue('q').put('slow');
    else await arm('slow');
    await until('strikes', 1);
    const busy = slotsOf('strikes')[0]!;
    const [first, second] = [0, 1, 2].filter((slot) => slot !== busy) as [number, number];
    await app.close();
    await terminate(first);
    await terminate(second);
    expect(slotsOf('finished')).toEqual([busy]);
    expect(slotsOf('strikes')).toEqual([busy]);

    // Its end was recorded, and jobs start again when a majority is back.
    await start(second);
    const again = await connect();
    if (kind === 'queue') {
      expect(await again.queue('q').status()).toMatchObject({ waiting: 0, running: 0, failed: 0 });
      await again.queue('q').put('slow');
    }
    await until('strikes', 2);
    expect([...slotsOf('ITEM_FAILED'), ...slotsOf('', 'interrupted')]).toEqual([]);
  },
);

it(
  'short items keep starting while a stopping replica waits for a long one, and none repeats',
  { timeout: 120_000 },
  async () => {
    const more = { minCopies: 2, drainTimeoutMs: 60_000 };
    const { app, until, slotsOf, start, terminate } = await deploy('dataDir', 'two queues', more);
    await app.queue('q').put('slow');
    await until('strikes', 1);
    await app.queue('short').put(0);
    const busy = slotsOf('strikes')[0]!;
    const [first, second] = [0, 1, 2].filter((slot) => slot !== busy) as [number, number];
    await app.close();
    await terminate(first);
    await terminate(second);
    expect(slotsOf('outlasted')).toEqual([busy]);

    await terminate(busy);
    await Promise.all([start(busy), start(second)]);
    await until('short', slotsOf('short').length + 20);
    expect(slotsOf('strikes')).toEqual([busy]);
    expect([...slotsOf('ITEM_FAILED'), ...slotsOf('', 'interrupted')]).toEqual([]);
  },
);

const EXITING = { minCopies: 2, log: 'warn', metadata: 'exits at SIGTERM' } as const;

it('an exit that takes the majority from no job is silent', { timeout: 120_000 }, async () => {
  const { app, until, slotsOf, terminate } = await deploy('dataDir', 'queue', EXITING);
  await terminate(0);
  await expect.poll(() => app.members.size, SLOW).toBe(2);
  await app.close();
  await terminate(1);
  await until('', 1, 'no majority');
  expect(slotsOf('', 'await app.close()')).toEqual([]);
});

it.each(['queue', 'long cron'])(
  'an exit without app.close() warns if it takes the majority from the jobs of others: %s',
  { timeout: 120_000 },
  async (kind) => {
    const { app, arm, until, slotsOf, terminate } = await deploy('dataDir', kind, EXITING);
    if (kind === 'queue') await app.queue('q').put('slow');
    else await arm('slow');
    await until('strikes', 1);
    const busy = slotsOf('strikes')[0]!;
    const [first, second] = [0, 1, 2].filter((slot) => slot !== busy) as [number, number];
    await terminate(first);
    await expect.poll(() => app.members.size, SLOW).toBe(2);
    await app.close();
    await terminate(second);
    await until('', 1, 'without the majority that their running jobs need');
    expect(slotsOf('', 'await app.close()')).toEqual([second]);
  },
);

it(
  'one error in the context of an item does not take its only attempt',
  { timeout: 120_000 },
  async () => {
    const { app, until, slotsOf, replace } = await deploy('servers', 'queue');
    await app.queue('q').put('throwInTimer', { attempts: 1 });
    await expect
      .poll(() => app.queue('q').status(), SLOW)
      .toMatchObject({ suspects: 1, failed: 0 });
    await replace(slotsOf('strikes')[0]!);
    await until('strikes', 2);
    await expect
      .poll(() => app.queue('q').status(), SLOW)
      .toMatchObject({ suspects: 0, failed: 1 });
  },
);
