import { once } from 'node:events';
import { createServer } from 'node:net';
import { freeze, ReplacementSteps, type StoredZnode } from '@bellwether/coordination';
import { findFreePorts } from '@bellwether/testbed';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { dataOf, TestClient } from './support/test-client.ts';
import { TestServer, type TestSettings } from './support/test-server.ts';

describe('linearizable reads', () => {
  let server: TestServer;
  afterEach(() => server.stop());

  /** /n is "old". Read index requests are numbered 1, 2, ... and answered by the test. */
  async function start(settings: TestSettings = { reads: 'linearizable' }) {
    server = await TestServer.start(settings);
    const [reader, writer] = [await server.client(), await server.client()];
    await writer.create('/n', 'old');
    let questions = 0;
    vi.spyOn(server.consensus, 'readIndex').mockImplementation(() => ++questions);
    const answer = (question: number, ahead = 0): void =>
      server.replica.onReadIndex(question, server.consensus.appliedIndex + ahead);
    return { reader, writer, answer, questions: () => questions };
  }

  /** Pings skip the queue. After two of them, the server has processed all earlier requests. */
  async function answersOf(client: TestClient): Promise<number> {
    await client.ping();
    await client.ping();
    return client.arrived.filter((item) => 'xid' in item && item.xid > 0).length;
  }

  it('wait until the node has applied what the leader had committed', async () => {
    const { reader, writer, answer } = await start();
    const read = reader.getData('/n');
    expect(await answersOf(reader)).toBe(0);
    answer(1, 1);
    expect(await answersOf(reader)).toBe(0);
    await writer.setData('/n', 'new');
    expect(dataOf(await read).data).toBe('new');
  });

  it('wait for the index even when a restore has moved zxids far ahead of it', async () => {
    const { answer } = await start();
    const steps = new ReplacementSteps(1, 1_000);
    for (const znode of freeze(server.server.coordinator).znodes({} as StoredZnode))
      steps.add(znode);
    steps.end();
    for (const step of [steps.begin(), ...steps.pieces(), steps.commit(2 ** 32)]) {
      server.consensus.commitForeign(step, 2);
    }
    const [reader, writer] = [await server.client(), await server.client()];
    const read = reader.getData('/n');
    await answersOf(reader);
    answer(1, 1);
    expect((await writer.setData('/n', 'new')).zxid).toBeGreaterThan(2 ** 32);
    expect(dataOf(await read).data).toBe('new');
  });

  it('share the next read index, never one requested before they arrived', async () => {
    const { reader, writer, answer, questions } = await start();
    const first = reader.getData('/n');
    await answersOf(reader);
    const later = [reader, writer, reader, writer].map((client) => client.getData('/n'));
    await Promise.all([answersOf(reader), answersOf(writer)]);
    answer(1);
    await first;
    expect(await answersOf(reader)).toBe(1);
    answer(2);
    await Promise.all(later);
    expect(questions()).toBe(2);
  });

  it('are answered before a later write of their connection is applied', async () => {
    const { reader } = await start();
    const [read] = await Promise.all([reader.getData('/n'), reader.setData('/n', 'new')]);
    expect(dataOf(read).data).toBe('old');
  });

  it('continue when one client of the round has disconnected', async () => {
    const { reader, writer, answer } = await start();
    writer.getData('/n').catch(() => undefined);
    await answersOf(writer);
    await writer.drop();
    const read = reader.getData('/n');
    await answersOf(reader);
    answer(1);
    answer(2);
    expect(dataOf(await read).data).toBe('old');
  });

  it('are not offered to read-only clients without a quorum', async () => {
    await start({ reads: 'linearizable', readOnly: 'served' });
    server.consensus.follow(0);
    server.consensus.hold();
    server.pass(2_000);
    await expect(server.client({ readOnly: true })).rejects.toThrow(/closed/);
  });

  it('may have their own port, while the other port replies immediately', async () => {
    const [linearizablePort] = await findFreePorts(1);
    const { reader, answer, questions } = await start({ linearizablePort });
    expect(dataOf(await reader.getData('/n')).data).toBe('old');
    expect(questions()).toBe(0);
    const strict = new TestClient(linearizablePort!);
    await strict.connect({});
    const read = strict.getData('/n');
    expect(await answersOf(strict)).toBe(0);
    answer(1);
    expect(dataOf(await read).data).toBe('old');
    await strict.drop();
  });

  it('leave no port open if theirs is in use, so that the node can retry', async () => {
    const [port, linearizablePort] = await findFreePorts(2);
    const settings = { client: { port }, linearizablePort };
    const other = createServer().listen(linearizablePort, '127.0.0.1');
    await once(other, 'listening');
    const taken = { code: 'EADDRINUSE', port: linearizablePort };
    await expect(TestServer.start(settings)).rejects.toMatchObject(taken);
    await once(other.close(), 'close');
    server = await TestServer.start(settings);
    expect(server.port).toBe(port);
  });
});
