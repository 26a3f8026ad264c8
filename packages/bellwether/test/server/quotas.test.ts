import { once } from 'node:events';
import { Client } from '@bellwether/client';
import { encodeRequestCommand, NO_IDENTITIES } from '@bellwether/coordination';
import {
  CreateMode,
  ErrorCode,
  JuteWriter,
  OPEN_ACL,
  OpCode,
  writeCreateRequest,
} from '@bellwether/protocol';
import { afterEach, describe, expect, it } from 'vitest';
import { MessageKind, numbersMessage } from '../../src/node/peer-messages.ts';
import { replicaBudgets, serverBudgets } from '../../src/node/resources/budgets.ts';
import { GroupAccount } from '../../src/node/resources/group-account.ts';
import { resourceProblems } from '../../src/remote/cluster-check/resource-problems.ts';
import { worded } from '../../src/remote/cluster-check/wording/worded.ts';
import type { TestClient } from './support/test-client.ts';
import { TestServer } from './support/test-server.ts';

const MIB = 2 ** 20;
const LARGE = 'x'.repeat(100_000);
const { ok, quotaExceeded } = ErrorCode;

let server: TestServer;

type Answer = Promise<{ readonly error: number }>;
const errorsOf = async (...answers: Answer[]): Promise<number[]> =>
  (await Promise.all(answers)).map(({ error }) => error);
const problems = (): string =>
  resourceProblems(server.replica.view())
    .map((it) => worded(it).what)
    .join();
const usage = () => server.replica.resources.usage;

/** Returns the number of steps before the first refusal. */
async function untilRefused(step: (number: number) => Answer): Promise<number> {
  for (let number = 0; number < 5_000; number++)
    if ((await step(number)).error === quotaExceeded) return number;
  throw new Error('nothing was refused');
}

/** Commits znodes as a node without a quota does. */
function storeFromPeer(count: number): void {
  const [session] = server.server.coordinator.sessions.values();
  for (let i = 0; i < count; i++) {
    const [body, command] = [new JuteWriter(), new JuteWriter()];
    writeCreateRequest(body, { path: `/${i}`, data: Buffer.from(LARGE), acls: OPEN_ACL, flags: 0 });
    encodeRequestCommand(
      command,
      session!.id,
      session!.owner,
      OpCode.create,
      NO_IDENTITIES,
      body.view(),
    );
    server.consensus.commitForeign(command.copy(), 2);
  }
  server.consensus.flush();
}

describe('the memory quota', () => {
  afterEach(() => server.stop());
  const start = async (): Promise<TestClient> => {
    server = await TestServer.start({ budgets: { data: MIB } });
    return server.client();
  };
  const aclsOf = (i: number) => [
    ...OPEN_ACL,
    { perms: 1, scheme: 'sasl', id: i + LARGE.slice(90_000) },
  ];

  it.each<[string, (client: TestClient, i: number) => Answer]>([
    ['data', (client, i) => client.create(`/${i}`, LARGE)],
    ['ephemerals', (client, i) => client.create(`/${i}`, LARGE, CreateMode.ephemeral)],
    ['paths', (client, i) => client.create(`/${i}${LARGE.slice(80_000)}`)],
    ['ACLs', (client, i) => client.create(`/${i}`, '', 0, aclsOf(i))],
    ['setData', (client, i) => client.create(`/${i}`).then(() => client.setData(`/${i}`, LARGE))],
  ])('stops growth by %s, and clears when it is deleted', async (_, step) => {
    const client = await start();
    await untilRefused((i) => step(client, i));
    expect(usage().data).toBeLessThanOrEqual(MIB);
    expect(problems()).toMatch(
      /(9\d|100)% of the memory quota .* writes that add data are refused/,
    );
    const operator = new Client(`127.0.0.1:${server.port}`);
    for (const name of (await operator.getChildren('/')).children) await client.delete(`/${name}`);
    await operator.close();
    server.pass(2_000);
    expect(usage().data).toBeLessThan(10_000);
    expect([problems(), usage().pending]).toEqual(['', 0]);
    expect(server.lines.join()).toMatch(/limitReached.*limitCleared/s);
    expect(await errorsOf(step(client, 0))).toEqual([ok]);
  });

  it('counts writes in flight, and answers refusals in their turn', async () => {
    const client = await start();
    server.consensus.hold();
    const order: number[] = [];
    const writes = Array.from({ length: 12 }, (_, i) => client.create(`/${i}`, LARGE));
    writes.push(client.delete('/0'));
    writes.forEach((write, i) => void write.then(() => order.push(i)));
    await client.ping();
    server.consensus.release();
    expect((await errorsOf(...writes)).slice(9)).toEqual([ok, quotaExceeded, quotaExceeded, ok]);
    expect(order).toEqual([...writes.keys()]);
  });

  it('applies and restores data far above it, and refuses only growth', async () => {
    await start();
    storeFromPeer(50);
    const { coordinator } = server.server;
    const chunks = [...{ [Symbol.iterator]: () => coordinator.snapshot() }];
    server.replica.onRestoreBegin();
    for (const chunk of chunks) server.replica.onRestoreChunk(chunk);
    server.replica.onRestoreEnd(coordinator.lastAppliedIndex);
    const client = await server.client();
    const lock = client.create('/0/lock-', '', CreateMode.ephemeralSequential);
    expect(
      await errorsOf(
        lock,
        client.getData('/49', true),
        client.setData('/1', LARGE),
        client.delete('/2'),
      ),
    ).toEqual([ok, ok, ok, ok]);
    expect(
      await errorsOf(client.create('/0'), client.create('/new'), client.setData('/1', `${LARGE}x`)),
    ).toEqual([ErrorCode.nodeExists, quotaExceeded, quotaExceeded]);
  });

  it('keeps locks working after floods of ephemerals and containers', async () => {
    const client = await start();
    storeFromPeer(20);
    const data = LARGE.slice(97_000);
    expect(await untilRefused((i) => client.create(`/e${i}`, '', CreateMode.ephemeral))).toBe(256);
    await untilRefused((i) => client.create(`/c${i}`, data, CreateMode.container));
    const other = await server.client();
    for (let turn = 0; turn < 300; turn++) {
      expect(
        await errorsOf(other.create('/lock', data, CreateMode.ephemeral), other.delete('/lock')),
      ).toEqual([ok, ok]);
    }
  });

  it('fails a multi as a whole, at the part that grows', async () => {
    await start();
    storeFromPeer(20);
    const client = new Client(`127.0.0.1:${server.port}`);
    const commit = client.multi().delete('/0').create('/new', '').commit();
    await expect(commit).rejects.toMatchObject({ code: 'quotaExceeded', failedIndex: 1 });
    await expect(commit).rejects.toThrow(/memory quota/);
    expect(await client.exists('/0')).not.toBeNull();
    await client.close();
  });

  it('follows the smallest member, until that is removed', async () => {
    const client = await start();
    server.replica.onMessage(2, numbersMessage(MessageKind.quota, MIB / 2, 0, 0, 0));
    expect(await untilRefused((i) => client.create(`/${i}`, LARGE))).toBe(5);
    expect(problems()).toContain('the limit of node 2');
    server.pass(100);
    expect(await untilRefused((i) => client.create(`/more${i}`, LARGE))).toBe(5);
  });

  it('is shared with the named groups of this node, and of the other members', async () => {
    const client = await start();
    const { resources, account } = server.replica;
    const group = new GroupAccount(resources, 'orders');
    group.setState(MIB, 0, 0);
    expect(await errorsOf(client.create('/a'))).toEqual([quotaExceeded]);
    group.close();
    server.replica.onMessage(2, numbersMessage(MessageKind.quota, MIB, 0, MIB, 0));
    expect(await errorsOf(client.create('/a'))).toEqual([ok]);
    account.tick([{ nodeId: 2, connected: true, address: '', vitals: undefined }]);
    expect(await errorsOf(client.create('/b'))).toEqual([quotaExceeded]);
  });
});

describe('a node', () => {
  afterEach(() => server.stop());

  it('limits the data on its heap', async () => {
    server = await TestServer.start({ budgets: { data: 100 * MIB, heap: MIB } });
    const client = await server.client();
    expect(await untilRefused((i) => client.create(`/${i}${LARGE}`))).toBe(5);
    expect(problems()).toContain('of the heap');
  });

  it('refuses an ACL that would expand to gigabytes, even without a quota', async () => {
    server = await TestServer.start();
    const client = await server.client();
    await client.auth('digest', `${'u'.repeat(30_000)}:password`);
    const acls = Array.from({ length: 30_000 }, (_, i) => ({
      perms: 31,
      scheme: 'auth',
      id: `${i}`,
    }));
    expect(
      await errorsOf(client.create('/a', '', 0, acls), client.create('/a', '', 0, acls.slice(-1))),
    ).toEqual([ErrorCode.invalidACL, ok]);
  });

  it('limits the memory of watches, and keeps some for modest clients', async () => {
    server = await TestServer.start({ budgets: { watches: MIB } });
    const [greedy, modest] = [await server.client(), await server.client()];
    await untilRefused((i) => greedy.exists(`/${i}${LARGE.slice(90_000)}`, true));
    expect(await errorsOf(modest.exists('/', true))).toEqual([ok]);
    await greedy.closeSession();
    server.pass(100);
    expect(usage().watches).toBeLessThan(200);
  });

  it.each([
    [{ sessions: 1_500 }, 'memory for sessions'],
    [{ connections: 2 }, 'connections that its memory allows'],
    [{ descriptors: 3 }, 'file descriptors'],
  ])('refuses a third session with %o, until one is closed', async (budgets, cause) => {
    server = await TestServer.start({ budgets });
    const [first] = [await server.client(), await server.client()];
    await expect(server.client()).rejects.toThrow(/closed/);
    expect(problems()).toContain(cause);
    await first.closeSession();
    await expect.poll(() => server.replica.resources.slots.connections).toBe(1);
    await server.client();
  });

  it('disconnects the client with the most unanswered requests, and serves the others', async () => {
    server = await TestServer.start({ budgets: { buffers: MIB } });
    const [greedy, modest] = [await server.client(), await server.client()];
    server.consensus.hold();
    const waiting = [modest.create('/a'), modest.exists('/a')];
    const reads = [
      greedy.create('/b'),
      ...Array.from({ length: 20 }, () => greedy.exists(`/${LARGE}`)),
    ];
    await Promise.allSettled([...reads, once(greedy.socket, 'close')]);
    server.consensus.release();
    expect(await errorsOf(...waiting, modest.exists('/'))).toEqual([ok, ok, ok]);
    expect(problems()).toContain('requests and replies');
  });
});

it('derives the quota from the memory, unless it is configured or off', () => {
  const limits = { memoryBytes: 1024 * MIB, heapBytes: 512 * MIB, descriptors: 1024 };
  expect(serverBudgets(limits, undefined, 'tls')).toMatchObject({
    data: 192 * MIB,
    descriptors: 864,
  });
  expect(serverBudgets(limits, 0, 'tls')).toMatchObject({ data: Infinity, descriptors: 864 });
  expect([undefined, MIB].map((given) => replicaBudgets(limits, given).data)).toEqual([
    Math.floor((1024 * MIB) / 9),
    MIB,
  ]);
});
