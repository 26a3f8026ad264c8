import { Client } from '@bellwether/client';
import {
  LeaderElection,
  Lock,
  ReadWriteLock,
  Semaphore,
  ServiceRegistry,
} from '@bellwether/client/recipes';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { JobsReport } from '../../src/zookeeper/recipes/jobs.ts';
import { RECIPE_LIMITS } from '../../src/zookeeper/recipes/limits.ts';
import type { LockRow, LocksReport } from '../../src/zookeeper/recipes/locks.ts';
import type { ServicesReport } from '../../src/zookeeper/recipes/services.ts';
import { loggedIn, Visitor } from './visitor.ts';

const ANN = loggedIn('ann', 'secret');
const ONLY_CREATOR = [{ perms: 31, scheme: 'auth', id: '' }];
const CONTENDER = { kind: 'ephemeral', sequential: true } as const;

let visitor: Visitor;
let client: Client;

beforeEach(async () => {
  visitor = await Visitor.start();
  client = await Client.connect(`127.0.0.1:${visitor.server.port}`, {
    auth: [{ scheme: 'digest', auth: 'ann:secret' }],
  });
});
afterEach(async () => {
  await client.close();
  await visitor.stop();
});

/** The admin command, which is current; the dashboard's answer may be a second old. */
async function report<Report>(command: string, headers = {}): Promise<Report> {
  const { status, body } = await visitor.command(command, headers);
  expect(body['error']).toBeNull();
  expect(status).toBe(200);
  return body as Report;
}

const locks = async (query = '', headers = {}): Promise<readonly LockRow[]> =>
  (await report<LocksReport>(`locks?${query}`, headers)).locks;

const summary = ({ path, kind, holders, waiters }: LockRow): string =>
  `${path} ${kind} [${holders.map(({ owner }) => owner).join()}] [${waiters.map(({ owner }) => owner).join()}]`;

async function expectLocks(...expected: readonly string[]): Promise<void> {
  await expect.poll(async () => (await locks()).map(summary)).toEqual(expected);
}

const inBackground = (acquiring: Promise<unknown>): void => void acquiring.catch(() => undefined);

describe('the report of locks', () => {
  it.each(['kazoo', 'curator'] as const)('has every recipe in the %s layout', async (layout) => {
    const as = (id: string) => ({ id, layout });
    await new Lock(client, '/a/lock', as('first')).acquire();
    inBackground(new Lock(client, '/a/lock', as('second')).acquire());
    await new LeaderElection(client, '/b', as('leader')).campaign();
    await new ReadWriteLock(client, '/c', as('r1')).acquireRead();
    await new ReadWriteLock(client, '/c', as('r2')).acquireRead();
    inBackground(new ReadWriteLock(client, '/c', as('w')).acquireWrite());
    await expect.poll(async () => (await client.getChildren('/c')).children).toHaveLength(3);
    inBackground(new ReadWriteLock(client, '/c', as('r3')).acquireRead());
    await new Semaphore(client, '/d', 2, as('s1')).acquire();
    await new Semaphore(client, '/d', 2, as('s2')).acquire();
    inBackground(new Semaphore(client, '/d', 2, as('s3')).acquire());
    await client.create('/not-a-lock', '', CONTENDER);
    await expectLocks(
      '/a/lock lock [first] [second]',
      `/b ${layout === 'curator' ? 'election' : 'lock'} [leader] []`,
      '/c readWriteLock [r1,r2] [w,r3]',
      '/d semaphore [s1,s2] [s3]',
    );
  });

  it('has the session, its address, and the time at which the lock changed hands', async () => {
    const first = await new Lock(client, '/lock', { id: 'first' }).acquire();
    const requestedMs = visitor.server.consensus.timeMs;
    const second = new Lock(client, '/lock', { id: 'second' }).acquire();
    await expectLocks('/lock lock [first] [second]');
    visitor.server.consensus.timeMs += 1_500;
    await first.release();
    await second;
    expect((await locks())[0]!.holders).toMatchObject([
      {
        requestedMs,
        heldSinceMs: requestedMs + 1_500,
        session: { name: client.sessionId, node: 1, address: expect.stringMatching(/^127.*:\d+$/) },
      },
    ]);
  });

  it('hides what the caller may not read', async () => {
    await client.create('/private', '', { acls: ONLY_CREATOR });
    await new Lock(client, '/private/open', { id: 'inner' }).acquire();
    await client.create('/public');
    await client.create('/public/lock-', 'secret', { ...CONTENDER, acls: ONLY_CREATOR });
    const seen = await locks();
    expect(seen.map(summary)).toEqual(['/public lock [] []']);
    expect(seen[0]!.holders).toMatchObject([{ owner: null, session: null, requestedMs: null }]);
    expect((await visitor.command('locks?path=/private')).status).toBe(403);
    expect((await visitor.ask('locks?path=/private')).status).toBe(403);
    expect(JSON.stringify((await visitor.ask('locks')).body)).not.toMatch(/private|secret/);
    expect((await locks('', ANN)).map(summary)).toEqual([
      '/private/open lock [inner] []',
      '/public lock [secret] []',
    ]);
  });

  it('pages, filters, and limits the waiters of one lock', async () => {
    const { pageMax, contendersMax } = RECIPE_LIMITS;
    const paths = Array.from({ length: pageMax + 20 }, (_, at) => `/Lock${1_000 + at}`);
    const contend = (path: string) => client.create(`${path}/lock-`, '', CONTENDER);
    await Promise.all(paths.flatMap((path) => [client.create(path), contend(path)]));
    await Promise.all(Array.from({ length: contendersMax + 6 }, () => contend(paths[0]!)));
    const first = await report<LocksReport>('locks');
    const second = await report<LocksReport>(`locks?after=${first.next}`);
    expect([...first.locks, ...second.locks].map(({ path }) => path)).toEqual(paths);
    expect(second.next).toBeNull();
    expect(first.locks[0]).toMatchObject({ waiters: { length: contendersMax - 1 }, unlisted: 7 });
    expect(await locks('text=lock101')).toHaveLength(10);
    expect(await locks('path=/Lock1005')).toHaveLength(1);
    expect((await visitor.command('locks?path=relative')).status).toBe(400);
  });
});

describe('the report of services', () => {
  const services = async (headers = {}) =>
    (await report<ServicesReport>('services', headers)).services;

  it('has the instances under any base path, and a service that has lost them all', async () => {
    const registry = new ServiceRegistry(client, '/discovery');
    await registry.register('api', { id: 'a', address: '::1', port: 80, sslPort: 443, payload: 7 });
    await (await registry.register('gone', { address: 'host' })).close();
    await client.create('/discovery/api/junk', '{"registrationTimeUTC"', { kind: 'ephemeral' });
    const instance = { id: 'a', endpoint: '[::1]:80, 443 (TLS)', payload: 7, enabled: true };
    expect(await services()).toMatchObject([
      { name: 'api', instances: [instance], unlisted: 1 },
      { name: 'gone', instances: [] },
    ]);
  });

  it('hides what the caller may not read', async () => {
    await client.create('/services');
    await client.create('/services/vault', '', { acls: ONLY_CREATOR });
    await new ServiceRegistry(client, '/services').register('vault', { address: 'secret' });
    expect(await services()).toEqual([]);
    expect(await services(ANN)).toMatchObject([{ instances: [{ address: 'secret' }] }]);
  });
});

describe('the report of jobs', () => {
  it('accepts any data in their znodes, and hides those that the caller may not read', async () => {
    await client.ensurePath('/apps/shop/crons');
    const lastRun = { startedMs: 5, finishedMs: 1e99, outcome: 'running', replica: 3 };
    const states = { a: 'null', b: '\u{ff}', c: JSON.stringify({ expression: '@daily', lastRun }) };
    for (const [name, data] of Object.entries(states)) {
      await client.create(`/apps/shop/crons/${name}`, data);
    }
    await client.create('/apps/shop/crons/hidden', states.c, { acls: ONLY_CREATOR });
    const run = { startedMs: 5, finishedMs: null, outcome: 'interrupted', replica: null };
    expect((await report<JobsReport>('jobs')).jobs).toMatchObject([
      { name: 'a', cron: null },
      { name: 'b', cron: null },
      { name: 'c', holder: null, cron: { expression: '@daily', nextMs: null, lastRun: run } },
    ]);
  });
});
