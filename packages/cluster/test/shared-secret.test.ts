import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { connect as connectTls, TLSSocket } from 'node:tls';
import type { InstallSnapshot } from '@bellwether/raft';
import { CertificateAuthority, titled, whyNoCertificates } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { SecurityOptions } from '../src/shared/transport/peer-security.ts';
import { SecureSockets, type SecureSocketError } from '../src/shared/transport/secure-socket.ts';
import { problemsInSecrets } from '../src/shared/transport/shared-secret.ts';
import { HOST, transports } from './transports.ts';

const OLD = 'the old secret of this test';
const NEW = 'the new secret of this test';
const MIGRATING = { secrets: [NEW], isMigrating: true };
const OTHER = 'a secret of another cluster';

async function listen(onSocket: (socket: Socket) => void): Promise<number> {
  const server = createServer((socket) => {
    onTestFinished(() => void socket.destroy());
    onSocket(socket.on('error', () => undefined));
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, HOST), 'listening');
  return (server.address() as AddressInfo).port;
}

/** Resolves to what each side saw: the other's greeting, or its own error. */
async function meet(calling: SecurityOptions, called: SecurityOptions): Promise<string[]> {
  const greet = async (socket: Socket): Promise<string> => {
    socket.write('hello');
    return String(await once(socket.resume(), 'data'));
  };
  const explain = ({ failure, message }: SecureSocketError): string => `${failure}: ${message}`;
  let accepted: Promise<string> | undefined;
  const port = await listen((socket) => {
    accepted = new SecureSockets(called).accept(socket).then(greet, explain);
  });
  return [
    await new SecureSockets(calling).connect(HOST, port).then(greet, explain),
    await accepted!,
  ];
}

describe('secure sockets', () => {
  it.each([
    [undefined, undefined],
    [[OLD], [OLD]],
    [[NEW, OLD], [OLD]],
    [[OLD], [NEW, OLD]],
    [
      [OTHER, NEW],
      [OLD, NEW],
    ],
  ])('connect %j to %j', async (calling, called) => {
    expect(await meet({ secrets: calling }, { secrets: called })).toEqual(['hello', 'hello']);
  });

  it.each([
    [[OLD], [NEW, OTHER], /^denied: wrong secret/],
    [undefined, [OLD], /^denied: .*requires the cluster's secret/],
    [[OLD], undefined, /^denied: .*has none/],
  ])('keep %j from %j, and both sides know why', async (calling, called, why) => {
    const both = [expect.stringMatching(why), expect.stringMatching(why)];
    expect(await meet({ secrets: calling }, { secrets: called })).toEqual(both);
  });

  it.each([
    [MIGRATING, {}],
    [{}, MIGRATING],
    [MIGRATING, { secrets: [NEW] }],
    [{ secrets: [NEW] }, MIGRATING],
  ])('connect %j to %j during a migration', async (calling, called) => {
    expect(await meet(calling, called)).toEqual(['hello', 'hello']);
  });

  it('do not fall back to plaintext for a peer that has another secret', async () => {
    const [outcome] = await meet(MIGRATING, { secrets: [OLD], isMigrating: true });
    expect(outcome).toMatch(/^denied: wrong secret/);
  });

  it('distinguish a closed port from a silent one', async () => {
    const sockets = new SecureSockets({ secrets: [OLD] });
    const silent = sockets.connect(HOST, await listen(() => undefined), { timeoutMs: 20 });
    await expect(silent).rejects.toMatchObject({ failure: 'failed' });
    const server = createServer().listen(0, HOST);
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    await once(server.close(), 'close');
    await expect(sockets.connect(HOST, port)).rejects.toMatchObject({ failure: 'refused' });
  });

  it('refuse a caller that knows the id of a key, but not the key', async () => {
    let onOffer!: (offer: Buffer) => void;
    const offered = new Promise<Buffer>((resolve) => (onOffer = resolve));
    const listener = await listen((socket) => socket.once('data', onOffer).end());
    const sockets = new SecureSockets({ secrets: [OLD] });
    await sockets.connect(HOST, listener).catch(() => undefined);
    const offer = await offered;
    expect(offer.includes(OLD)).toBe(false);

    let accepted: Promise<Socket> | undefined;
    const socket = connect(await listen((each) => void (accepted = sockets.accept(each))), HOST);
    socket.write(offer);
    await once(socket, 'data');
    const key = { identity: offer.subarray(2).toString('hex'), psk: Buffer.alloc(32) };
    connectTls({ socket, pskCallback: () => key }).on('error', () => undefined);
    await expect(accepted).rejects.toMatchObject({ failure: 'denied' });
  });

  it('use an ephemeral key exchange', async () => {
    const sockets = new SecureSockets({ secrets: [OLD] });
    const sent: Buffer[] = [];
    const target = await listen((socket) => void sockets.accept(socket));
    const relay = await listen((socket) => {
      const onward = connect(target, HOST).on('error', () => undefined);
      socket
        .pipe(onward)
        .on('data', (chunk: Buffer) => sent.push(chunk))
        .pipe(socket);
    });
    const socket = (await sockets.connect(HOST, relay)) as TLSSocket;
    expect(socket.getProtocol()).toBe('TLSv1.3');
    // The ServerHello's key_share extension, with an X25519 key.
    expect(Buffer.concat(sent).toString('hex')).toMatch(/00330024001d/);
    socket.destroy();
  });

  it('refuse unusable secrets without showing them', () => {
    expect(problemsInSecrets([OLD])).toEqual([]);
    expect(problemsInSecrets([])).toEqual(['secret: must have 1 to 8 secrets, but has 0']);
    expect(() => new SecureSockets({ secrets: ['hunter2'] })).toThrow(/^secret: .* but has 7:/);
  });
});

describe.skipIf(whyNoCertificates() !== undefined)(
  titled('secure sockets and certificates', whyNoCertificates()),
  () => {
    const issue = (authority: CertificateAuthority, ca = [authority.certificate]) => ({
      tls: { material: { ...authority.issue(['replica.example']), ca }, checkNames: false },
    });

    it('refuse a server that presents a certificate instead of using the secret', async () => {
      const own = new CertificateAuthority().issue([HOST]);
      const port = await listen((socket) =>
        socket.once('data', () => {
          socket.pause().write(Uint8Array.of(0x53, 0));
          new TLSSocket(socket, { isServer: true, ...own }).on('error', () => undefined);
        }),
      );
      const connecting = new SecureSockets({ secrets: [OLD] }).connect(HOST, port);
      await expect(connecting).rejects.toThrow('did not prove that it has the secret');
    });

    it('accept one certificate for all nodes, and deny that of another CA', async () => {
      const [ours, theirs] = [new CertificateAuthority(), new CertificateAuthority('another CA')];
      const shared = issue(ours);
      expect(await meet(shared, shared)).toEqual(['hello', 'hello']);
      const stranger = issue(theirs, [ours.certificate, theirs.certificate]);
      const denied = [
        expect.stringMatching(/^denied: .*not signed by a CA/),
        expect.stringMatching(/^denied/),
      ];
      expect(await meet(stranger, shared)).toEqual(denied);
      expect(await meet(shared, stranger)).toEqual(denied);
    });
  },
);

describe('peers with a shared secret', () => {
  it('connect during a rotation, and stream snapshots', async () => {
    const { start, connected } = await transports(2);
    const one = await start(1, { secrets: [OLD] });
    const two = await start(2, { secrets: [NEW, OLD] });
    await connected(one, two);
    expect(one.transport.peersInClear()).toEqual([]);
    let bytes = 0;
    two.recorder.sink = {
      write: (chunk) => void (bytes += chunk.length),
      commit: (onDone) => onDone(undefined),
      abort: () => expect.unreachable(),
    };
    const membership = { voters: [1, 2], votersOutgoing: [], learners: [] };
    const snapshot = { index: 9, term: 3, membership };
    const offer: InstallSnapshot = { type: 'InstallSnapshot', from: 1, to: 2, term: 3, snapshot };
    const left = Array.from({ length: 40 }, () => new Uint8Array(200_000));
    const source = { metadata: snapshot, readChunk: () => left.shift(), close: () => undefined };
    const outcome = await new Promise((done) => one.transport.streamSnapshot(offer, source, done));
    expect([outcome, bytes]).toEqual(['installed', 8_000_000]);
  });

  it('log a wrong secret on both sides', async () => {
    const { start, logged } = await transports(2);
    const one = await start(1, { secrets: [OLD] });
    await start(2, { secrets: [NEW] });
    await logged(`1: refused a caller at ${HOST}: wrong secret`);
    await logged('2: node 1: wrong secret');
    expect(one.recorder.connections).toEqual([]);
  });
});
