import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { findFreePorts, whyNoLoopbackAliases } from '@bellwether/testbed';
import type { InstallSnapshot, NodeId } from '@bellwether/raft';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { LIMITS } from '../src/shared/limits.ts';
import { TcpTransport } from '../src/shared/transport/tcp-transport.ts';
import { ByteWriter } from '../src/shared/wire/bytes.ts';
import { writeFrame } from '../src/shared/wire/frame.ts';
import { PEER_PROTOCOL, writeHello } from '../src/shared/wire/handshake.ts';
import { writeMessage } from '../src/shared/wire/message-codec.ts';
import type { PeerMessage } from '../src/shared/wire/peer-message.ts';
import { vitals } from './detection/vitals.ts';
import { Recorder } from './recorder.ts';
import { Signal } from './support.ts';

async function fixture(clusterIds = ['c', 'c'], protocols = [PEER_PROTOCOL, PEER_PROTOCOL]) {
  const ports = await findFreePorts(2);
  const members = ports.map((port, i) => ({ id: i + 1, host: '127.0.0.1', port }));
  const signal = new Signal();
  const events: string[] = [];
  const start = async (id: NodeId) => {
    const recorder = new Recorder(signal);
    const onEvent = (text: string, { event }: { event: string }): void => {
      if (event === 'portOpened') return;
      events.push(`${id}: ${text}`);
      signal.changed();
    };
    const listenOn = { host: '127.0.0.1', port: ports[id - 1] ?? 0 };
    const clusterId = clusterIds[id - 1] ?? '';
    const protocol = protocols[id - 1] ?? PEER_PROTOCOL;
    const transport = new TcpTransport({ id, clusterId, listenOn, protocol, onEvent }, recorder);
    transport.setPeers(members);
    onTestFinished(() => transport.close());
    await transport.listen();
    return { transport, recorder };
  };
  return { start, signal, events, ports, members };
}

async function connected() {
  const { start, signal, events, members } = await fixture();
  const one = await start(1);
  const two = await start(2);
  await signal.until(() => one.transport.isConnected(2) && two.transport.isConnected(1));
  return { one, two, signal, start, events, members };
}

const STRANGER = 'node 2 is not a member known here';

const command = (size: number, to: NodeId): PeerMessage => ({
  type: 'ForwardCommands',
  from: to === 1 ? 2 : 1,
  to,
  term: 3,
  seenIndex: 0,
  batch: new Uint8Array(size).fill(to),
});

describe('an address that a node cannot bind', () => {
  const alone = async (need: 'always' | 'ifFree', peers: number): Promise<readonly string[]> => {
    const events: string[] = [];
    // This network is reserved for documentation, so no machine has the address.
    const listenOn = { host: '192.0.2.1', port: 2888, need };
    const onEvent = (text: string): void => void events.push(text);
    const options = { id: 1, clusterId: 'c', listenOn, onEvent };
    const transport = new TcpTransport(options, new Recorder(new Signal()));
    onTestFinished(() => transport.close());
    const all = [1, 2].map((id) => ({ id, host: '127.0.0.1', port: 1 }));
    transport.setPeers(all.slice(0, peers));
    await transport.listen();
    return events;
  };

  it('is tolerated by a single node for which listening is optional', async () => {
    expect(await alone('ifFree', 1)).toEqual([
      expect.stringMatching(
        /^cannot listen for peers on 192\.0\.2\.1:2888: .*This node has no peers/,
      ),
    ]);
  });

  it('stops a node that has or expects peers', async () => {
    await expect(alone('ifFree', 2)).rejects.toMatchObject({ code: 'LISTEN_FAILED' });
    await expect(alone('always', 1)).rejects.toMatchObject({ code: 'LISTEN_FAILED' });
  });
});

describe('the transport between two nodes', () => {
  it('carries messages both ways, in order, whatever their size', async () => {
    const { one, two, signal } = await connected();
    const sizes = [0, 1, 100, LIMITS.commandBatchBytesMax, 70_000];
    for (const size of sizes) one.transport.send(command(size, 2));
    two.transport.send(command(5, 1));
    one.transport.flush();
    two.transport.flush();
    await signal.until(() => two.recorder.messages.length === sizes.length);
    await signal.until(() => one.recorder.messages.length === 1);
    const received = two.recorder.messages.map((message) =>
      message.type === 'ForwardCommands' ? message.batch.length : -1,
    );
    expect(received).toEqual(sizes);
  });

  it('reports progress while a long message is arriving', async () => {
    const { one, two, signal } = await connected();
    one.transport.send(command(LIMITS.proposalBytesMax, 2));
    one.transport.flush();
    await signal.until(() => two.recorder.messages.length === 1);
    expect(two.recorder.parts).toBeGreaterThan(1);
    expect(one.recorder.parts).toBe(0);
  });

  it('sends nothing before a flush', async () => {
    const { one, two, signal } = await connected();
    one.transport.send(command(1, 2));
    two.transport.send(command(1, 1));
    two.transport.flush();
    await signal.until(() => one.recorder.messages.length === 1);
    expect(two.recorder.messages).toEqual([]);
  });

  it('reports a disconnect, and reconnects when the peer is back', async () => {
    const { one, two, signal, start } = await connected();
    two.transport.close();
    await signal.until(() => one.recorder.connections.at(-1) === '-2');
    const again = await start(2);
    await signal.until(() => again.transport.isConnected(1) && one.transport.isConnected(2));
    expect(one.recorder.connections).toEqual(['+2', '-2', '+2']);
  });

  it('closes a silent connection, and reconnects', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    const { one, two, signal } = await connected();
    one.transport.send({ type: 'Vitals', from: 1, to: 2, vitals: vitals({}) });
    one.transport.flush();
    await signal.until(() => two.recorder.messages.length === 1);
    vi.advanceTimersByTime(LIMITS.linkCheckMs * LIMITS.linkChecksSilentMax);
    expect(two.recorder.connections).toEqual(['+1']);
    vi.advanceTimersByTime(LIMITS.linkCheckMs);
    await signal.until(() => two.recorder.connections.length === 3);
    expect(two.recorder.connections).toEqual(['+1', '-1', '+1']);
  });

  it('keeps a silent connection only while that is expected', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    const { one, two, signal } = await connected();
    two.transport.expectSilence(1, true);
    for (const count of [1, 2]) {
      one.transport.send({ type: 'Vitals', from: 1, to: 2, vitals: vitals({}) });
      one.transport.flush();
      await signal.until(() => two.recorder.messages.length === count);
      vi.advanceTimersByTime(LIMITS.linkCheckMs * 100);
    }
    expect(two.recorder.connections).toEqual(['+1']);
    two.transport.expectSilence(1, false);
    vi.advanceTimersByTime(LIMITS.linkCheckMs * LIMITS.linkChecksSilentMax);
    await signal.until(() => two.recorder.connections.includes('-1'));
  });

  it('keeps a connection on which no traffic is expected', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    const { one, two, signal } = await connected();
    vi.advanceTimersByTime(LIMITS.linkCheckMs * 100);
    one.transport.send(command(1, 2));
    one.transport.flush();
    await signal.until(() => two.recorder.messages.length === 1);
    expect(two.recorder.connections).toEqual(['+1']);
  });

  it('drops messages for a node that is not there', async () => {
    const { start } = await fixture();
    const { transport } = await start(1);
    transport.send(command(10, 2));
    transport.flush();
    expect(transport.isConnected(2)).toBe(false);
  });

  it('refuses a node of another cluster, and says why on both sides', async () => {
    const { start, signal, events } = await fixture(['c', 'other']);
    await start(1);
    await start(2);
    const why = `cluster 'other', but this node belongs to 'c'`;
    await signal.until(() => events.includes(`1: refused node 2: ${why}`));
    await signal.until(() => events.includes(`2: node 1: refused: ${why}`));
  });

  it('disconnects a removed peer, and reconnects when it is added again', async () => {
    const { one, two, signal, events, members } = await connected();
    two.transport.send(command(7, 1));
    one.transport.send(command(3, 2));
    one.transport.setPeers([]);
    await signal.until(() => two.recorder.connections.at(-1) === '-1');
    expect(one.recorder.connections).toEqual(['+2']);
    expect(one.transport.isConnected(2)).toBe(false);
    expect(two.recorder.messages).toHaveLength(1);
    await signal.until(() => events.includes(`2: node 1: refused: ${STRANGER}`));
    one.transport.setPeers(members);
    await signal.until(() => one.transport.isConnected(2) && two.transport.isConnected(1));
    expect(events.filter((event) => event.includes('2: node 1: refused'))).toHaveLength(1);
  });

  it('accepts a guest that may be a member, and disconnects it when it cannot be', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    const { one, two, signal, events, members } = await connected();
    one.transport.setPeers([]);
    await signal.until(() => events.includes(`2: node 1: refused: ${STRANGER}`));
    one.recorder.guests = [2];
    await signal.until(() => one.transport.isConnected(2) && two.transport.isConnected(1));
    two.transport.send(command(7, 1));
    two.transport.flush();
    await signal.until(() => one.recorder.messages.length === 1);
    one.transport.send(command(3, 2));
    one.transport.flush();
    await signal.until(() => two.recorder.messages.length === 1);
    one.transport.setPeers([]);
    vi.advanceTimersByTime(LIMITS.linkCheckMs);
    expect(one.transport.isConnected(2), 'as long as it may').toBe(true);
    one.transport.setPeers(members);
    one.recorder.guests = [];
    vi.advanceTimersByTime(LIMITS.linkCheckMs);
    expect(one.transport.isConnected(2), 'it is a peer now').toBe(true);
    one.transport.setPeers([]);
    await signal.until(() => two.recorder.connections.at(-1) === '-1');
    one.recorder.guests = [2];
    await signal.until(() => one.transport.isConnected(2) && two.transport.isConnected(1));
    one.recorder.guests = [];
    vi.advanceTimersByTime(LIMITS.linkCheckMs);
    await signal.until(() => two.recorder.connections.at(-1) === '-1');
  });

  it('dials a peer that should dial but may not know this node', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    const { start, signal } = await fixture();
    const two = await start(2);
    two.transport.setPeers([]);
    two.recorder.guests = [1];
    const one = await start(1);
    expect(one.transport.isConnected(2)).toBe(false);
    vi.advanceTimersByTime(LIMITS.linkCheckMs);
    await signal.until(() => one.transport.isConnected(2) && two.transport.isConnected(1));
    two.transport.close();
    await signal.until(() => one.recorder.connections.at(-1) === '-2');
    // No link check follows: a lone node without a disk would not wait that long for the call.
    const again = await start(2);
    again.transport.setPeers([]);
    again.recorder.guests = [1];
    await signal.until(() => again.transport.isConnected(1) && one.transport.isConnected(2));
  });

  it('keeps one connection when two nodes dial each other at once', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    const { start, signal, members } = await fixture();
    // The call of node 1 is held up until node 2 has connected.
    const [relayPort = 0] = await findFreePorts(1);
    const relay = createServer({ pauseOnConnect: true }).listen(relayPort, '127.0.0.1');
    onTestFinished(() => void relay.close());
    const one = await start(1);
    one.transport.setPeers([members[0]!, { id: 2, host: '127.0.0.1', port: relayPort }]);
    vi.advanceTimersByTime(LIMITS.linkCheckMs);
    const [call] = (await once(relay, 'connection')) as [Socket];
    const two = await start(2);
    await signal.until(() => one.transport.isConnected(2) && two.transport.isConnected(1));
    const passed = connect(members[1]!.port, '127.0.0.1').on('error', () => undefined);
    call
      .on('error', () => undefined)
      .pipe(passed)
      .pipe(call);
    await new Promise((resolve) => passed.once('close', resolve));
    two.transport.send(command(5, 1));
    two.transport.flush();
    await signal.until(() => one.recorder.messages.length === 1);
    expect([one.recorder.connections, two.recorder.connections]).toEqual([['+2'], ['+1']]);
  });

  it('tries all addresses that a peer may have', async () => {
    const { start, signal, members } = await fixture();
    const one = await start(1);
    const two = await start(2);
    const [nobody = 0] = await findFreePorts(1);
    const address = { id: 1, host: '127.0.0.1' };
    two.transport.setPeers([]);
    two.transport.setPeers([{ ...address, port: nobody }, ...members.slice(0, 1)]);
    await signal.until(() => one.transport.isConnected(2) && two.transport.isConnected(1));
  });

  it('keeps the existing connection when a second node has its ID, and reports both addresses', async ({
    skip,
  }) => {
    skip(whyNoLoopbackAliases() !== undefined, whyNoLoopbackAliases());
    const { one, two, signal, events, members } = await connected();
    const speaking = setInterval(() => {
      two.transport.send(command(1, 1));
      two.transport.flush();
    }, 20);
    onTestFinished(() => clearInterval(speaking));
    const { port = 0 } = members[1] ?? {};
    const heardByTwin: string[] = [];
    const onEvent = (text: string): void => {
      heardByTwin.push(text);
      signal.changed();
    };
    const listenOn = { host: '127.0.0.2', port };
    const twinRecorder = new Recorder(signal);
    const twin = new TcpTransport({ id: 2, clusterId: 'c', listenOn, onEvent }, twinRecorder);
    onTestFinished(() => twin.close());
    twin.setPeers(members);
    await twin.listen();
    const why =
      `two nodes have the id 2: the one at 127.0.0.1:${port} is connected, the one at ` +
      `127.0.0.2:${port} is refused. Give each node its own id (nodeId, or the file myid)`;
    await signal.until(() => heardByTwin.includes(`node 1: refused: ${why}`));
    const before = one.recorder.messages.length;
    await signal.until(() => one.recorder.messages.length > before + 20);
    expect(events.filter((event) => event === `1: refused node 2: ${why}`)).toHaveLength(1);
    expect(one.recorder.connections).toEqual(['+2']);
    two.transport.close();
    await signal.until(() => twin.isConnected(1));
    expect(one.recorder.connections).toEqual(['+2', '-2', '+2']);
  });

  it('reaches a peer whose name takes longer to look up than its handshake may', async () => {
    const { start, signal, members } = await fixture();
    const one = await start(1);
    const [port = 0] = await findFreePorts(1);
    let answer: ((addresses: readonly string[]) => void) | undefined;
    let lookup = (): Promise<readonly string[]> =>
      new Promise((resolve) => {
        answer = resolve;
        signal.changed();
      });
    const two = new TcpTransport(
      {
        id: 2,
        clusterId: 'c',
        listenOn: { host: '127.0.0.1', port },
        lookup: () => lookup(),
        onEvent: () => undefined,
      },
      new Recorder(signal),
    );
    onTestFinished(() => two.close());
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    two.setPeers(members.slice(0, 1).map((member) => ({ ...member, host: 'node-1' })));
    await two.listen();
    await signal.until(() => answer !== undefined);
    vi.advanceTimersByTime(LIMITS.handshakeMsMax * 5);
    answer?.(['127.0.0.1']);
    await signal.until(() => two.isConnected(1));
    vi.useRealTimers();
    // The last answer is used when the lookup fails.
    lookup = () => Promise.reject(new Error('EAI_AGAIN'));
    one.transport.close();
    await signal.until(() => !two.isConnected(1));
    await start(1);
    await signal.until(() => two.isConnected(1));
  });

  it.runIf(process.platform === 'linux')(
    'skips a resolved address that is not its peer',
    async () => {
      const { start, signal, ports } = await fixture();
      const [port = 0] = ports;
      await start(1);
      const nonMember = createServer((socket) => socket.destroy()).listen(port, '127.0.0.2');
      onTestFinished(() => void nonMember.close());
      const lookup = () => Promise.resolve(['127.0.0.2', '127.0.0.1']);
      const options = {
        id: 2,
        clusterId: 'c',
        listenOn: undefined,
        lookup,
        onEvent: () => undefined,
      };
      const two = new TcpTransport(options, new Recorder(signal));
      onTestFinished(() => two.close());
      two.setPeers([{ id: 1, host: 'node-1', port }]);
      await two.listen();
      await signal.until(() => two.isConnected(1));
    },
  );

  it('reports which port is in use', async () => {
    const { start, ports } = await fixture();
    await start(1);
    await expect(start(1)).rejects.toMatchObject({
      code: 'LISTEN_FAILED',
      message: expect.stringContaining(`127.0.0.1:${ports[0]}`) as string,
    });
  });
});

describe('builds of different releases', () => {
  const { version, oldest } = PEER_PROTOCOL;
  const next = { version: version + 1, oldest };

  it.each([
    ['the newer one calls', [PEER_PROTOCOL, next]],
    ['the older one calls', [next, PEER_PROTOCOL]],
  ])('talk to each other: %s', async (_who, protocols) => {
    const { start, signal } = await fixture(undefined, protocols);
    const one = await start(1);
    const two = await start(2);
    await signal.until(() => one.transport.isConnected(2) && two.transport.isConnected(1));
    two.transport.send(command(10, 1));
    two.transport.flush();
    await signal.until(() => one.recorder.messages.length === 1);
  });

  it('that share no version both report it', async () => {
    const later = { version: version + 5, oldest: version + 4 };
    const { start, signal, events } = await fixture(undefined, [PEER_PROTOCOL, later]);
    await start(1);
    await start(2);
    const theirs = `version ${version + 4} to ${version + 5} of the peer protocol`;
    const why = `${theirs}, but this node supports ${oldest === version ? version : `${oldest} to ${version}`}`;
    await signal.until(() =>
      events.some((event) => event.startsWith(`1: refused node of another`)),
    );
    await signal.until(() => events.some((event) => event.startsWith('2: node 1: refused')));
    expect(events.filter((event) => event.includes(why))).toHaveLength(2);
  });

  it('ignore the fields and messages that they do not know', async () => {
    const { start, ports, signal } = await fixture();
    const one = await start(1);
    const socket = connect({ host: '127.0.0.1', port: ports[0]! });
    onTestFinished(() => void socket.destroy());
    const writer = new ByteWriter();
    const hello = { protocol: next, clusterId: 'c', from: 2, to: 1, offer: undefined };
    writeFrame(writer, (body) => {
      writeHello(body, hello);
      body.text('more than is known here');
    });
    writeFrame(writer, (body) => body.raw(Uint8Array.of(200, 1, 2, 3)));
    writeFrame(writer, (body) => {
      writeMessage(body, command(10, 1));
      body.u8(7);
    });
    socket.write(writer.view());
    await signal.until(() => one.recorder.messages.length === 1);
    const [message] = one.recorder.messages;
    expect(message).toMatchObject({ type: 'ForwardCommands', from: 2, to: 1, term: 3 });
    expect(message).toHaveProperty('batch.length', 10);
    expect(one.recorder.connections).toEqual(['+2']);
  });
});

describe('a snapshot on its own connection', () => {
  const membership = { voters: [1, 2], votersOutgoing: [], learners: [] };
  const metadata = { index: 9, term: 3, membership };
  const offer: InstallSnapshot = {
    type: 'InstallSnapshot',
    from: 1,
    to: 2,
    term: 3,
    snapshot: metadata,
  };

  function sourceOf(chunks: Uint8Array[]) {
    const left = [...chunks];
    return { metadata, readChunk: () => left.shift(), close: () => undefined };
  }

  it('arrives chunk by chunk and is reported once it is durable', async () => {
    const { one, two } = await connected();
    const received: Uint8Array[] = [];
    let isDurable = false;
    two.recorder.sink = {
      write: (chunk) => received.push(chunk.slice()),
      commit: (onDone) => {
        isDurable = true;
        onDone(undefined);
      },
      abort: () => expect.unreachable(),
    };
    const chunks = Array.from({ length: 40 }, (_, i) => new Uint8Array(200_000).fill(i));
    const outcome = await new Promise((resolve) => {
      one.transport.streamSnapshot(offer, sourceOf(chunks), resolve);
    });
    expect(outcome).toBe('installed');
    expect(isDurable).toBe(true);
    expect(received.map((chunk) => [chunk.length, chunk[0]])).toEqual(
      chunks.map((chunk) => [chunk.length, chunk[0]]),
    );
  });

  it('fails if it is unwanted, cannot be stored, or has no receiver', async () => {
    const { one, two } = await connected();
    const stream = (to: NodeId) =>
      new Promise((resolve) => {
        one.transport.streamSnapshot({ ...offer, to }, sourceOf([new Uint8Array(1)]), resolve);
      });
    expect(await stream(2)).toBe('failed');
    two.recorder.sink = {
      write: () => undefined,
      commit: (onDone) => onDone(new Error('disk full')),
      abort: () => undefined,
    };
    expect(await stream(2)).toBe('failed');
    two.transport.close();
    expect(await stream(2)).toBe('failed');
  });

  it('that is interrupted is discarded by the receiver', async () => {
    const { one, two } = await connected();
    const aborted = new Promise<void>((resolve) => {
      two.recorder.sink = {
        write: () => undefined,
        commit: () => expect.unreachable(),
        abort: resolve,
      };
    });
    const source = {
      metadata,
      readChunk: (): Uint8Array => {
        throw new Error('a bad sector');
      },
      close: () => undefined,
    };
    const outcome = await new Promise((resolve) => {
      one.transport.streamSnapshot(offer, source, resolve);
    });
    expect(outcome).toBe('failed');
    await aborted;
  });
});

describe('unidentified connections', () => {
  /** Opens connections, and counts those that are still open. */
  function crowd(port: number, count: number): { sockets: Socket[]; alive: () => number } {
    const sockets = Array.from({ length: count }, () => connect({ host: '127.0.0.1', port }));
    let alive = count;
    for (const socket of sockets) {
      socket.on('error', () => {});
      socket.on('close', () => alive--);
    }
    onTestFinished(() => {
      for (const socket of sockets) socket.destroy();
    });
    return { sockets, alive: () => alive };
  }

  it('that send nothing are limited and time out, while peers are still served', async () => {
    const { start, signal, ports } = await fixture();
    const one = await start(1);
    const { alive } = crowd(ports[0]!, 1000);
    await vi.waitFor(
      () => expect(alive()).toBeLessThanOrEqual(LIMITS.unidentifiedConnectionsMax),
      15_000,
    );
    const two = await start(2);
    await signal.until(() => one.transport.isConnected(2) && two.transport.isConnected(1));
    await vi.waitFor(() => expect(alive()).toBe(0), 15_000);
    two.transport.send(command(10, 1));
    two.transport.flush();
    await signal.until(() => one.recorder.messages.length === 1);
  });

  it('that trickle bytes are closed too', async () => {
    const { start, ports } = await fixture();
    await start(1);
    const { sockets, alive } = crowd(ports[0]!, 3);
    const drip = setInterval(() => {
      for (const socket of sockets) if (socket.writable) socket.write('\0');
    }, 200);
    onTestFinished(() => clearInterval(drip));
    await vi.waitFor(() => expect(alive()).toBe(0), 15_000);
  });

  it('that announce a long frame, or another version, are closed immediately', async () => {
    const { start, ports, events, signal } = await fixture();
    await start(1);
    const { sockets, alive } = crowd(ports[0]!, 2);
    const long = Buffer.alloc(8);
    long.writeUInt32BE(LIMITS.handshakeFrameBytesMax + 1);
    sockets[0]!.write(long);
    const writer = new ByteWriter();
    const protocol = { version: 77, oldest: 70 };
    const hello = { protocol, clusterId: 'c', from: 2, to: 1, offer: undefined };
    writeFrame(writer, (body) => writeHello(body, hello));
    sockets[1]!.write(writer.view());
    await signal.until(() => alive() === 0 || events.length === 2);
    expect(events.join('\n')).toContain('is too long');
    expect(events.join('\n')).toContain('version 70 to 77 of the peer protocol');
  });
});
