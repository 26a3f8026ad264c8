import { Client } from '@bellwether/client';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { encodeFailed, entryName, timedName } from '../../src/objects/queues/layout.ts';
import { QueueAdmin } from '../../src/objects/queues/queue-admin.ts';
import { QueueStore } from '../../src/objects/queues/queue-store.ts';
import type { JobsReport } from '../../src/zookeeper/recipes/jobs.ts';
import { RECIPE_LIMITS } from '../../src/zookeeper/recipes/limits.ts';
import type { QueueItemsReport } from '../../src/zookeeper/recipes/queue-items.ts';
import type { QueuesReport } from '../../src/zookeeper/recipes/queues.ts';
import { loggedIn, Visitor } from './visitor.ts';

const ANN = loggedIn('ann', 'secret');
const ONLY_CREATOR = [{ perms: 31, scheme: 'auth', id: '' }];
const READABLE = [...ONLY_CREATOR, { perms: 1, scheme: 'world', id: 'anyone' }];
const MAIL = '/apps/shop/queues/mail';
const REPORT = '/apps/shop/crons/report';
const FAILURE = { atMs: 7, reason: 'error', message: 'no', stack: 'at f', replica: 'web' } as const;

let visitor: Visitor;
let client: Client;
let store: QueueStore;

beforeEach(async () => {
  visitor = await Visitor.start();
  client = await Client.connect(`127.0.0.1:${visitor.server.port}`, {
    auth: [{ scheme: 'digest', auth: 'ann:secret' }],
  });
  store = new QueueStore(client, MAIL);
  await store.open();
});
afterEach(async () => {
  await client.close();
  await visitor.stop();
});

async function ask<Report>(question: string, headers = {}): Promise<Report> {
  const { status, body } = await visitor.ask(question, headers);
  expect(status, JSON.stringify(body)).toBe(200);
  return body as Report;
}

const items = (query = '', headers = {}) =>
  ask<QueueItemsReport>(`queue-items?path=${MAIL}&${query}`, headers);
const create = (paths: readonly string[], data?: Buffer) =>
  store.applyOrThrow(paths.map((path) => ({ steps: [{ op: 'create', path, data }] })));
const upTo = (length: number): number[] => Array.from({ length }, (_, at) => at);
const entry = (sequence: number, priority = 100): string => entryName({ priority }, sequence);

function addFailed(count: number, value = '1') {
  const nameOf = (at: number) =>
    timedName(at, { priority: 100, id: `${at}`, key: `Key/${at}`, attempts: 5 });
  return create(
    upTo(count).map((at) => `failed/${nameOf(at)}`),
    encodeFailed(FAILURE, Buffer.from(value)),
  );
}

describe('the report of queues', () => {
  it.each([3, RECIPE_LIMITS.shortQueueMax + 3])(
    'agrees with status() on %i items',
    async (count) => {
      const expectAgreement = async (sinceMs: number): Promise<void> => {
        const { atMs, queues } = await ask<QueuesReport>('queues');
        const status = await new QueueAdmin(client, MAIL, () => atMs + 60_000).status();
        const { oldestAgeMs, waiting, running, delayed, workers, totals } = status;
        expect(queues).toMatchObject([
          { waiting, running, delayed, workers, totals, oldestMs: sinceMs },
        ]);
        expect(oldestAgeMs).toBe(atMs + 60_000 - sinceMs);
      };
      const { consensus } = visitor.server;
      await create([`entries/${entry(0)}`, `taken/${entry(0)}`]);
      const firstMs = ++consensus.timeMs;
      await create([`entries/${entry(1, 900)}`]);
      consensus.timeMs++;
      await create(upTo(count).map((at) => `entries/${entry(at + 2)}`));
      await expectAgreement(firstMs);
      await client.delete(`${MAIL}/entries/${entry(1, 900)}`);
      await expectAgreement(firstMs + 1);
      await create([`delayed/${timedName(5, { priority: 1, id: 'a' })}`]);
      await expectAgreement(5);
      await create(['workers/one']);
      await client.setData(`${MAIL}/totals`, JSON.stringify({ done: 4, oldestMs: 9 }));
      await expectAgreement(count === 3 ? firstMs + 1 : 9);
    },
  );

  it('does not wait for the search of a very long queue', async () => {
    await create(upTo(RECIPE_LIMITS.awaitedItemsMax + 1).map((at) => `entries/${entry(at)}`));
    expect((await items()).queue).not.toHaveProperty('oldestMs');
    const oldestMs = visitor.server.consensus.timeMs;
    await expect.poll(() => items(), { timeout: 15_000 }).toMatchObject({ queue: { oldestMs } });
  });

  it('pages and filters failed items, newest first, without opening a session', async () => {
    await addFailed(RECIPE_LIMITS.itemsMax + 2, 'é'.repeat(5_000));
    const { coordinator } = visitor.server.server;
    const index = coordinator.lastAppliedIndex;
    const { failed, next } = await items();
    expect(failed).toHaveLength(RECIPE_LIMITS.itemsMax);
    expect(failed[0]).toMatchObject({
      id: '26',
      attempts: 5,
      failure: FAILURE,
      valueBytes: 10_000,
      value: `${'é'.repeat(500)}…`,
    });
    expect(await items(`after=${encodeURIComponent(next!)}`)).toMatchObject({
      failed: [{ id: '1' }, { id: '0' }],
      next: null,
    });
    expect((await items('text=kEY/13')).failed).toMatchObject([{ key: 'Key/13' }]);
    expect(coordinator.lastAppliedIndex).toBe(index);
  });

  it('accepts any data, and a queue without folders', async () => {
    await client.create('/apps/shop/queues/old');
    await client.setData(`${MAIL}/totals`, '{"done":{},"lastSuccessMs":1e99,"lastFailure":3}');
    await create(['failed/x', 'suspects/y', 'delayed/z'], Buffer.from('{"message":{}}\n'));
    expect(await items()).toMatchObject({
      queue: { totals: { done: 0 }, lastSuccessMs: null, lastFailure: null, oldestMs: null },
      failed: [{ id: 'x', expiresMs: null, failure: { message: '' } }],
      suspects: [{ id: 'y', failure: null }],
    });
    expect((await visitor.command('queues?text=old')).body['queues']).toMatchObject([
      { waiting: 0 },
    ]);
    expect((await visitor.ask('queue-items?path=/apps')).status).toBe(404);
  });

  it('hides what the caller may not read', async () => {
    await addFailed(1);
    await client.setAcl((await items()).failed[0]!.path, ONLY_CREATOR);
    expect((await items()).failed).toEqual([]);
    await client.setAcl(MAIL, ONLY_CREATOR);
    expect((await ask<QueuesReport>('queues')).queues).toEqual([]);
    expect((await visitor.ask(`queue-items?path=${MAIL}`)).status).toBe(403);
    expect((await items('', ANN)).failed).toHaveLength(1);
  });
});

it.each(['unlock', 'release', 'latch'])(
  'a running item with the key %s is no lock',
  async (key) => {
    await client.create(`${MAIL}/taken/${entryName({ priority: 100, key }, 0)}`, '', {
      kind: 'ephemeral',
    });
    expect((await visitor.command('locks')).body['locks']).toEqual([]);
    expect((await ask<JobsReport>('jobs')).jobs).toEqual([]);
  },
);

it('reports a singleton that has only its record, unless its znode is hidden', async () => {
  await client.ensurePath('/apps/shop/candidates/records/singletons');
  await client.create('/apps/shop/candidates/records/singletons/feed', '{"failures":2}');
  expect((await ask<JobsReport>('jobs')).jobs).toMatchObject([{ name: 'feed', failures: 2 }]);
  expect((await ask<JobsReport>('jobs?path=/apps/other')).jobs).toEqual([]);
  await client.ensurePath('/apps/shop/singletons');
  await client.create('/apps/shop/singletons/feed', '', { acls: ONLY_CREATOR });
  expect((await ask<JobsReport>('jobs')).jobs).toEqual([]);
});

describe('a change of a queue or cron job', () => {
  it.each([
    ['queue', { action: 'pause', path: MAIL }, MAIL],
    ['queue', { action: 'retry', path: MAIL, ids: ['0'] }, `${MAIL}/entries`],
    ['queue', { action: 'remove', path: MAIL, ids: 'all' }, `${MAIL}/failed`],
    ['cron', { action: 'run', path: REPORT }, '/apps/shop'],
  ])('needs admin.edits and the ACL: %s %j', async (name, body, guarded) => {
    const readOnly = await Visitor.start({ edits: 'refused' });
    onTestFinished(() => readOnly.stop());
    expect((await readOnly.change(name, body, ANN)).body['error']).toMatch(/admin\.edits/);
    await Promise.all([addFailed(1), client.ensurePath(REPORT)]);
    await client.setAcl(guarded, READABLE);
    expect((await visitor.change(name, body)).status).toBe(403);
    expect((await items()).queue).toMatchObject({ failed: 1, isPaused: false });
    expect((await visitor.change(name, body, ANN)).status).toBe(200);
  });

  it('refuses other paths, missing ids and a newer format', async () => {
    await client.setData(MAIL, '{"format":99}');
    const answers = await Promise.all([
      visitor.change('queue', { action: 'pause', path: '/apps/shop' }),
      visitor.change('queue', { action: 'remove', path: MAIL }),
      visitor.change('cron', { action: 'run', path: MAIL }),
      visitor.change('queue', { action: 'pause', path: `${MAIL}s` }),
      visitor.change('cron', { action: 'pause', path: REPORT }),
      visitor.change('queue', { action: 'pause', path: MAIL }),
    ]);
    expect(answers.map(({ status }) => status)).toEqual([400, 400, 400, 404, 404, 409]);
  });
});
