import { decodeTouchedSessions } from '@bellwether/coordination';
import { JuteReader, JuteWriter } from '@bellwether/protocol';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { NODE_LIMITS } from '../../src/node/limits.ts';
import type { TestClient } from './support/test-client.ts';
import { TestServer } from './support/test-server.ts';

const TIMEOUT_MS = 10_000;

/** The number of the latest request; undefined if there is none. */
function newestQuestion(asked: readonly Uint8Array[]): number | undefined {
  const question = asked.findLast((bytes) => new JuteReader(bytes).readInt() === -2);
  if (question === undefined) return undefined;
  const reader = new JuteReader(question);
  reader.readInt();
  return reader.readLong();
}

function answer(number: number): Uint8Array {
  const writer = new JuteWriter();
  writer.writeInt(-3);
  writer.writeLong(number);
  return writer.copy();
}

async function leave(server: TestServer, client: TestClient): Promise<void> {
  client.socket.destroy();
  await vi.waitUntil(() => server.server.load().connections === 0, { timeout: 5_000, interval: 1 });
}

describe('a node whose clients have sessions', () => {
  let server: TestServer;
  afterEach(() => server.stop());

  it('disconnects them when the leader has not answered for half their timeout', async () => {
    server = await TestServer.start();
    const client = await server.client({ timeoutMs: TIMEOUT_MS });
    const patient = await server.client({ timeoutMs: 2 * TIMEOUT_MS });
    server.consensus.reachesLeader = false;
    server.consensus.follow(2);
    server.pass(TIMEOUT_MS / 2 - 500);
    await client.ping();
    server.pass(700);
    await client.closed;
    await patient.ping();
    expect(server.server.coordinator.sessions.size).toBe(2);
  });

  it('keeps them while the leader answers', async () => {
    server = await TestServer.start();
    const client = await server.client({ timeoutMs: TIMEOUT_MS });
    server.consensus.follow(2);
    server.pass(10 * TIMEOUT_MS);
    await client.ping();
  });

  it('ignores an answer to a request that it did not send', async () => {
    server = await TestServer.start();
    const client = await server.client({ timeoutMs: TIMEOUT_MS });
    server.consensus.reachesLeader = false;
    server.consensus.follow(2);
    server.pass(1000);
    const early = newestQuestion(server.consensus.toLeader);
    server.pass(TIMEOUT_MS / 2 - 1100);
    server.replica.onMessage(2, answer(1e9));
    server.replica.onMessage(2, answer(early!));
    server.pass(600);
    await client.ping();
    server.pass(TIMEOUT_MS / 2);
    await client.closed;
  });

  it('keeps clients that connected after waiting for a leader', async () => {
    server = await TestServer.startLeaderless();
    const client = server.stranger();
    const opening = client.connect({ timeoutMs: TIMEOUT_MS });
    await vi.waitUntil(() => server.consensus.proposed.length > 0, { timeout: 5_000, interval: 1 });
    server.pass(NODE_LIMITS.isolatedAfterMs - 100);
    server.consensus.reachesLeader = false;
    server.consensus.follow(2);
    server.consensus.release();
    await opening;
    server.pass(TIMEOUT_MS / 2 - 200);
    await client.ping();
    server.pass(400);
    await client.closed;
  });

  it('keeps them while it is the leader', async () => {
    server = await TestServer.start();
    const client = await server.client({ timeoutMs: TIMEOUT_MS });
    for (let i = 0; i < 20; i++) {
      server.pass(400);
      await client.ping();
    }
  });

  it('reports to a new leader the sessions that the old one may have missed', async () => {
    server = await TestServer.start();
    const client = await server.client({ timeoutMs: TIMEOUT_MS });
    server.consensus.follow(2);
    await client.ping();
    server.pass(100);
    server.consensus.follow(0);
    const before = server.consensus.toLeader.length;
    server.pass(1000);
    const asked = server.consensus.toLeader.slice(before);
    expect(asked.flatMap(decodeTouchedSessions)).toEqual([]);
    server.consensus.follow(3);
    server.pass(100);
    const told = server.consensus.toLeader.slice(before + asked.length);
    expect(told.flatMap(decodeTouchedSessions)).toEqual([client.sessionId]);
  });

  it('reports a departed client again if the connection to the leader was lost', async () => {
    server = await TestServer.start();
    const client = await server.client({ timeoutMs: TIMEOUT_MS });
    server.consensus.follow(2);
    server.consensus.reachesLeader = false;
    server.pass(100);
    await client.ping();
    server.pass(100);
    await leave(server, client);
    const before = server.consensus.toLeader.length;
    server.consensus.follow(0);
    server.consensus.follow(2);
    server.pass(100);
    const told = server.consensus.toLeader.slice(before);
    expect(told.flatMap(decodeTouchedSessions)).toEqual([client.sessionId]);
  });

  it('reports a departed client once after it is acknowledged', async () => {
    server = await TestServer.start();
    const client = await server.client({ timeoutMs: TIMEOUT_MS });
    server.consensus.follow(2);
    server.pass(100);
    await client.ping();
    server.pass(100);
    await leave(server, client);
    server.pass(500);
    const before = server.consensus.toLeader.length;
    server.consensus.follow(0);
    server.consensus.follow(2);
    server.pass(1000);
    expect(server.consensus.toLeader.slice(before)).toEqual([]);
  });

  it('sends nothing when it has no clients', async () => {
    server = await TestServer.start();
    server.pass(5000);
    expect(newestQuestion(server.consensus.toLeader)).toBeUndefined();
  });
});

describe('a new client of a node without a leader', () => {
  const { isolatedAfterMs } = NODE_LIMITS;
  const isAsked = (): boolean => server.consensus.proposed.length > 0;
  let server: TestServer;
  afterEach(() => server.stop());

  it('waits for the duration of an election', async () => {
    server = await TestServer.startLeaderless();
    const opening = server.stranger().connect();
    await vi.waitUntil(isAsked, { timeout: 5_000, interval: 1 });
    server.pass(isolatedAfterMs - 100);
    server.consensus.lead();
    server.consensus.release();
    expect((await opening).sessionId).toBeGreaterThan(0);
  });

  it('is then disconnected, and later clients immediately, with or without a session', async () => {
    server = await TestServer.start();
    const { sessionId, password: passwd } = await server.client();
    server.consensus.follow(0);
    server.consensus.hold();
    const before = server.consensus.proposed.length;
    const opening = server.stranger().connect();
    await vi.waitUntil(() => server.consensus.proposed.length > before, {
      timeout: 5_000,
      interval: 1,
    });
    server.pass(isolatedAfterMs);
    await expect(opening).rejects.toThrow('closed');
    await expect(server.stranger().connect()).rejects.toThrow('closed');
    await expect(server.stranger().connect({ sessionId, passwd })).rejects.toThrow('closed');
    expect(server.consensus.proposed).toHaveLength(before + 1);
    server.consensus.release();
    server.consensus.lead();
    expect((await server.client()).sessionId).toBeGreaterThan(0);
  });

  it('is disconnected when the known leader is unreachable', async () => {
    server = await TestServer.start();
    server.consensus.reachesLeader = false;
    server.consensus.follow(2);
    server.consensus.hold();
    const before = server.consensus.proposed.length;
    const opening = server.stranger().connect();
    await vi.waitUntil(() => server.consensus.proposed.length > before, {
      timeout: 5_000,
      interval: 1,
    });
    server.pass(isolatedAfterMs + 300);
    await expect(opening).rejects.toThrow('closed');
  });
});
