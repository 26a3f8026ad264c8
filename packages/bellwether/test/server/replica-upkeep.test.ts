import { encodeCreateSession, encodeRequestCommand, NO_IDENTITIES } from '@bellwether/coordination';
import {
  JuteWriter,
  OPEN_ACL,
  OpCode,
  writeCreateRequest,
  writeSetDataRequest,
} from '@bellwether/protocol';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { MessageKind } from '../../src/node/peer-messages.ts';
import { TestServer } from './support/test-server.ts';

const utf8 = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));
/** Their noop is the first entry. */
const SESSION_ID = 2;

const MEMBERS = [1, 2, 3].map((id) => ({
  id,
  host: '127.0.0.1',
  port: 1,
  clientPort: undefined,
  role: 'voter' as const,
}));

function bytesOf(write: (writer: JuteWriter) => void): Uint8Array {
  const writer = new JuteWriter();
  write(writer);
  return writer.copy();
}

const request = (opCode: number, body: Uint8Array): Uint8Array =>
  bytesOf((writer) =>
    encodeRequestCommand(writer, SESSION_ID, 1, opCode, NO_IDENTITIES, body, 'reported'),
  );

const create = (path: string): Uint8Array =>
  request(
    OpCode.create,
    bytesOf((writer) =>
      writeCreateRequest(writer, { path, data: utf8('data'), acls: OPEN_ACL, flags: 0 }),
    ),
  );

const setData = (path: string, text: string): Uint8Array =>
  request(
    OpCode.setData,
    bytesOf((writer) => writeSetDataRequest(writer, { path, data: utf8(text), version: -1 })),
  );

describe('nodes that compare their states', () => {
  let nodes: TestServer[];

  beforeEach(async () => {
    nodes = [];
    for (let id = 1; id <= 3; id++) nodes.push(await TestServer.start({ members: MEMBERS }));
    write(bytesOf((writer) => encodeCreateSession(writer, new Uint8Array(16), 30_000, 1)));
    write(create('/n'));
  });
  afterEach(async () => {
    for (const node of nodes) await node.stop();
  });

  /** No client sent it, so there is no reply. */
  function write(payload: Uint8Array): void {
    for (const { consensus } of nodes) {
      consensus.commitForeign(payload, 9);
      consensus.flush();
    }
  }

  /** Advances time on all nodes, and delivers their messages. */
  function pass(ms: number): void {
    for (const node of nodes) node.pass(ms);
    for (const [from, { consensus }] of nodes.entries()) {
      for (const bytes of consensus.toPeers.splice(0)) {
        for (const [to, { replica }] of nodes.entries()) {
          if (to !== from) replica.onMessage(from + 1, bytes);
        }
      }
    }
  }

  const fatal = (): number[] => nodes.map((node) => node.fatal.length);

  it('log nothing while they are equal', () => {
    for (let i = 0; i < 500; i++) {
      write(setData('/n', `${i}`));
      if (i % 100 === 0) pass(1000);
    }
    pass(1000);
    pass(1000);
    expect(fatal()).toEqual([0, 0, 0]);
    expect(nodes.map(({ server }) => server.stats.digestMismatches)).toEqual([0, 0, 0]);
  });

  it('stop the one with corrupted memory, which logs where it diverged', () => {
    for (let i = 0; i < 200; i++) write(setData('/n', `${i}`));
    pass(1000);
    pass(1000);
    const damaged = nodes[1]!.server.coordinator.getData('/n', [], undefined);
    if (typeof damaged === 'number') throw new Error('there is no /n');
    damaged.data![0]! ^= 1;
    for (let i = 0; i < 200; i++) write(setData('/n', `${i}`));
    pass(1000);
    pass(1000);
    expect(fatal()).toEqual([0, 1, 0]);
    const { message } = nodes[1]!.fatal[0]!;
    expect(message).toContain('not the one that nodes 1, 3 agree on');
    expect(message).toMatch(/between entry 20\d and entry 256/);
    expect(nodes[0]!.lines.join('\n')).toContain('differs from that of others');
    expect(nodes[0]!.server.stats.digestMismatches).toBe(1);
  });

  it('continue when there is no majority to decide', () => {
    for (const [at, { consensus }] of nodes.entries()) {
      consensus.commitForeign(create(`/only-on-${at}`), 9);
      consensus.flush();
    }
    pass(1000);
    pass(1000);
    pass(1000);
    expect(fatal()).toEqual([0, 0, 0]);
    expect(nodes.map(({ server }) => server.stats.digestMismatches)).toEqual([1, 1, 1]);
  });

  it('stop the one that was given a wrong snapshot', () => {
    write(setData('/n', 'x'));
    const donor = nodes[0]!;
    const { appliedIndex } = donor.consensus;
    const { server } = nodes[2]!;
    server.onRestoreBegin();
    const chunks = donor.replica.beginSnapshot();
    for (let chunk = chunks.next(); chunk.done !== true; chunk = chunks.next()) {
      const bytes = Buffer.from(chunk.value);
      bytes[bytes.indexOf('/n') + 2 + 7]! ^= 1;
      server.onRestoreChunk(bytes);
    }
    server.onRestoreEnd(appliedIndex);
    pass(1000);
    pass(1000);
    expect(fatal()).toEqual([0, 0, 1]);
  });
});

it('a learner sends its digests only to the voters', async () => {
  const members = MEMBERS.map((it) => (it.id === 2 ? it : { ...it, role: 'learner' as const }));
  const node = await TestServer.start({ members });
  onTestFinished(() => node.stop());
  const send = vi.spyOn(node.consensus, 'sendToPeers');
  node.pass(1_000);
  expect(send.mock.calls).toEqual([[expect.any(Uint8Array), 'routine']]);
});

it('a node checks its contact with the leader five times in the shortest session timeout', async () => {
  const node = await TestServer.start({ contactAskMs: 2_000 });
  onTestFinished(() => node.stop());
  const questionsWith = async (timeoutMs: number): Promise<number> => {
    await node.client({ timeoutMs });
    node.pass(4_000);
    const kinds = node.consensus.toLeader.splice(0).map((it) => Buffer.from(it).readInt32BE());
    return kinds.filter((kind) => kind === MessageKind.contactQuestion).length;
  };
  expect([await questionsWith(40_000), await questionsWith(5_000)]).toEqual([2, 4]);
});

it('a node soon repeats a question that the leader has not answered', async () => {
  const node = await TestServer.start({ contactAskMs: 2_000 });
  onTestFinished(() => node.stop());
  await node.client({ timeoutMs: 40_000 });
  const send = vi.spyOn(node.consensus, 'sendToLeader').mockReturnValue();
  node.pass(3_000);
  const kinds = send.mock.calls.map(([it]) => Buffer.from(it).readInt32BE());
  expect(kinds.filter((kind) => kind === MessageKind.contactQuestion).length).toBeGreaterThan(2);
});
