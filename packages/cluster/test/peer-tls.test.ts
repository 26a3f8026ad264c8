import { X509Certificate } from 'node:crypto';
import { connect, createServer } from 'node:net';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import type { InstallSnapshot, NodeId } from '@bellwether/raft';
import {
  CertificateAuthority,
  type Certified,
  findFreePorts,
  whyNoCertificates,
} from '@bellwether/testbed';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { LIMITS } from '../src/shared/limits.ts';
import type { KeyMaterial } from '@bellwether/basics';
import type { PeerTls } from '../src/shared/transport/peer-tls.ts';
import { TcpTransport } from '../src/shared/transport/tcp-transport.ts';
import { Recorder } from './recorder.ts';
import { Signal } from './support.ts';

const reason = whyNoCertificates();
const title = reason === undefined ? 'TLS between peers' : `TLS between peers (skipped: ${reason})`;

const HOST = '127.0.0.1';
const authority = reason === undefined ? new CertificateAuthority() : undefined;

function issue(hosts: readonly string[] = [HOST], ...terms: [object?]): Certified {
  return authority!.issue(hosts, ...terms);
}

function material(own: Certified = issue(), more: Partial<KeyMaterial> = {}): KeyMaterial {
  return { ...own, ca: [authority!.certificate], crl: [], ...more };
}

const MESSAGE = {
  type: 'ForwardCommands',
  term: 3,
  seenIndex: 0,
  batch: new Uint8Array(5),
} as const;

/** Two nodes; node 2 calls node 1. */
async function fixture() {
  const ports = await findFreePorts(2);
  const members = ports.map((port, i) => ({ id: i + 1, host: HOST, port }));
  const signal = new Signal();
  const events: string[] = [];
  const start = async (id: NodeId, tls: PeerTls | undefined, host = HOST) => {
    const recorder = new Recorder(signal);
    const onEvent = (text: string): void => {
      events.push(`${id}: ${text}`);
      signal.changed();
    };
    const listenOn = { host: HOST, port: ports[id - 1]! };
    const transport = new TcpTransport({ id, clusterId: 'c', listenOn, tls, onEvent }, recorder);
    transport.setPeers(members.map((member) => ({ ...member, host })));
    onTestFinished(() => transport.close());
    await transport.listen();
    return { id, transport, recorder };
  };
  const told = (text: string): Promise<void> =>
    signal.until(() => events.some((event) => event.includes(text)));
  return { start, signal, events, told, ports, members };
}

type Node = Awaited<ReturnType<Awaited<ReturnType<typeof fixture>>['start']>>;

async function talk(signal: Signal, one: Node, two: Node): Promise<void> {
  await signal.until(() => one.transport.isConnected(two.id) && two.transport.isConnected(one.id));
  const heard = [one, two].map(({ recorder }) => recorder.messages.length);
  one.transport.send({ ...MESSAGE, from: one.id, to: two.id });
  two.transport.send({ ...MESSAGE, from: two.id, to: one.id });
  for (const { transport } of [one, two]) transport.flush();
  await signal.until(() =>
    [one, two].every(({ recorder }, i) => recorder.messages.length === heard[i]! + 1),
  );
}

describe.skipIf(reason !== undefined)(title, () => {
  it('checks the address of a peer that has called', async () => {
    const { start, signal } = await fixture();
    const one = await start(1, { material: material() });
    await talk(signal, one, await start(2, { material: material() }));
    await expect.poll(() => one.transport.checkAddress(2), { timeout: 10_000 }).toBe('reached');
  });

  it('carries messages of any size both ways, with no plaintext', async () => {
    const { start, signal } = await fixture();
    const one = await start(1, { material: material() });
    const two = await start(2, { material: material() });
    await talk(signal, one, two);
    const sizes = [0, 1, 16_384, LIMITS.commandBatchBytesMax, 70_000];
    for (const size of sizes) {
      const batch = new Uint8Array(size).fill(size);
      one.transport.send({ ...MESSAGE, from: 1, to: 2, batch });
      one.transport.flush();
    }
    await signal.until(() => two.recorder.messages.length === 1 + sizes.length);
    const received = two.recorder.messages
      .slice(1)
      .map((message) => 'batch' in message && message.batch.length);
    expect(received).toEqual(sizes);
    expect([one, two].map(({ transport }) => transport.peersInClear())).toEqual([[], []]);
  });

  const STAGES: Readonly<Record<string, Omit<PeerTls, 'material'> | undefined>> = {
    'an older build': undefined,
    'stage 1': { call: 'plain', accept: 'both' },
    'stage 2': { call: 'tls', accept: 'both' },
    'stage 3': { call: 'tls', accept: 'tls' },
  };

  it.each([
    ['an older build', 'stage 1', 'plain'],
    ['stage 1', 'an older build', 'plain'],
    ['stage 1', 'stage 1', 'plain'],
    ['stage 1', 'stage 2', 'tls'],
    ['stage 2', 'stage 1', 'plain'],
    ['stage 2', 'stage 2', 'tls'],
    ['stage 2', 'stage 3', 'tls'],
    ['stage 3', 'stage 2', 'tls'],
  ])('%s is called by %s: %s', async (called, calling, speech) => {
    const { start, signal } = await fixture();
    const at = (stage: string): PeerTls | undefined =>
      STAGES[stage] && { ...STAGES[stage], material: material() };
    const one = await start(1, at(called));
    const two = await start(2, at(calling));
    await talk(signal, one, two);
    const inClear = speech === 'plain' ? [[2], [1]] : [[], []];
    const seen = [one, two].map(({ transport }) => transport.peersInClear());
    expect(seen).toEqual(inClear.map((ids, i) => (at([called, calling][i]!) ? ids : undefined)));
  });

  it('streams snapshots over TLS too', async () => {
    const { start, signal } = await fixture();
    const one = await start(1, { material: material() });
    const two = await start(2, { material: material() });
    await talk(signal, one, two);
    const received: number[] = [];
    two.recorder.sink = {
      write: (chunk) => received.push(chunk.length),
      commit: (onDone) => onDone(undefined),
      abort: () => expect.unreachable(),
    };
    const membership = { voters: [1, 2], votersOutgoing: [], learners: [] };
    const snapshot = { index: 9, term: 3, membership };
    const offer: InstallSnapshot = { type: 'InstallSnapshot', from: 1, to: 2, term: 3, snapshot };
    const left = Array.from({ length: 40 }, () => new Uint8Array(200_000));
    const source = { metadata: snapshot, readChunk: () => left.shift(), close: () => undefined };
    const outcome = await new Promise((resolve) => {
      one.transport.streamSnapshot(offer, source, resolve);
    });
    expect(outcome).toBe('installed');
    expect(received).toEqual(Array.from({ length: 40 }, () => 200_000));
  });

  const nonMember = (): KeyMaterial => {
    const other = new CertificateAuthority('another CA');
    return { ...other.issue([HOST]), ca: [other.certificate, authority!.certificate], crl: [] };
  };
  const yesterday = new Date(Date.now() - 86_400_000);
  const day = yesterday.toISOString().slice(0, 10);

  describe('a peer whose certificate has expired', () => {
    const PAST = { from: new Date(0), to: yesterday };
    const fingerprintOf = ({ cert }: Certified): string => new X509Certificate(cert).fingerprint256;

    /** Connects the two in both directions. Returns the refusals, with 'accepted' for none. */
    async function outcomes(own: KeyMaterial, peer: Certified, listed?: Certified) {
      vi.stubEnv('BELLWETHER_EXPIRED_PEERS', listed && `00, ${fingerprintOf(listed)}`);
      onTestFinished(() => void vi.unstubAllEnvs());
      const found: string[] = [];
      for (const ownId of [1, 2]) {
        const { start, signal, events } = await fixture();
        for (const id of [1, 2]) await start(id, { material: id === ownId ? own : material(peer) });
        const outcome = () => events.find((it) => /^2: (connected|node 1: .*refuse)/.test(it));
        await signal.until(() => outcome() !== undefined);
        found.push(outcome()!.startsWith('2: connected') ? 'accepted' : outcome()!);
      }
      return found;
    }
    const twice = (text: string): unknown[] =>
      [1, 2].map(() => expect.stringMatching(text) as unknown);

    it('is accepted by a node that has renewed it with the same key', async () => {
      const old = issue([HOST], PAST);
      expect(await outcomes(material(issue([HOST], { key: old.key })), old)).toEqual(
        twice('^accepted'),
      );
    });

    it('is refused if that renewal has other names, or has expired too', async () => {
      const old = issue([HOST], PAST);
      const { key } = old;
      for (const own of [issue([HOST, 'other'], { key }), issue([HOST], { key, ...PAST })]) {
        expect(await outcomes(material(own), old)).toEqual(twice('expired on'));
      }
    });

    it('is accepted if its fingerprint is listed, which the refusal suggests', async () => {
      const old = issue([HOST], PAST);
      const setting = `BELLWETHER_EXPIRED_PEERS=${fingerprintOf(old).replaceAll(':', '').toLowerCase()}`;
      expect(await outcomes(material(), old, issue([HOST], PAST))).toEqual(twice(setting));
      expect(await outcomes(material(), old, old)).toEqual(twice('^accepted'));
    });

    it('is refused although it is listed, if it is revoked or for another host', async () => {
      const [revoked, spared] = [issue([HOST], PAST), issue([HOST], PAST)];
      authority!.revoke(revoked);
      const own = material(issue(), { crl: [authority!.revocationList()] });
      expect(await outcomes(own, revoked, revoked)).toEqual(twice('renew it$'));
      expect(await outcomes(own, spared, spared)).toEqual(twice('^accepted'));
      const misnamed = issue(['other'], PAST);
      expect(await outcomes(own, misnamed, misnamed)).toEqual(twice('is for other'));
    });

    it('is not suggested for the list if another CA has signed it', async () => {
      const foreign = new CertificateAuthority().issue([HOST], PAST);
      for (const refusal of await outcomes(material(), foreign)) {
        expect(refusal).toMatch(/refuse(?!.*BELLWETHER_EXPIRED_PEERS)/);
      }
    });
  });

  it.each<[string, () => KeyMaterial, string]>([
    [
      'expired',
      () => material(issue([HOST], { from: new Date(0), to: yesterday })),
      `expired on ${day}: renew it`,
    ],
    [
      'comes from another CA',
      nonMember,
      'is not signed by a CA that this node trusts: add its CA here',
    ],
    [
      'has another name',
      () => material(issue(['node-7', '10.0.0.7'])),
      'is for node-7, 10.0.0.7, not for 127.0.0.1, its host in the member list',
    ],
  ])('refuses a certificate that %s, and both sides say why', async (_what, bad, why) => {
    for (const [first, second] of [
      [material, bad],
      [bad, material],
    ] as const) {
      const { start, told } = await fixture();
      await start(1, { material: first() });
      await start(2, { material: second() });
      if (second === bad) {
        // The called node refuses the caller.
        await told(`the caller's certificate ${why}`);
        await told(`2: node 1: refused: the caller's certificate ${why}`);
      } else {
        await told(`2: node 1: this node refuses it: the called node's certificate ${why}`);
        await told(
          `1: a caller at 127.0.0.1 refuses this node: the called node's certificate ${why}`,
        );
      }
    }
  });

  it.each<[string, () => KeyMaterial, () => KeyMaterial, string]>([
    [
      'is revoked',
      () => {
        const own = issue();
        authority!.revoke(own);
        return material(own);
      },
      () => material(issue(), { crl: [authority!.revocationList()] }),
      'was revoked',
    ],
    [
      'is for servers only',
      () => material(issue([HOST], { onlyFor: 'serverAuth' })),
      material,
      'is not for this use: its extendedKeyUsage must name clientAuth and serverAuth',
    ],
    [
      'begins tomorrow',
      () => material(issue([HOST], { from: new Date(Date.now() + 86_400_000) })),
      material,
      'is not valid yet: compare the clocks',
    ],
  ])('refuses a caller whose certificate %s', async (_what, bad, good, why) => {
    const { start, told } = await fixture();
    const caller = bad();
    await start(1, { material: good() });
    await start(2, { material: caller });
    await told(`1: refused a caller at 127.0.0.1: the caller's certificate ${why}`);
    await told(`2: node 1: refused: the caller's certificate ${why}`);
  });

  it("refuses a node that claims another node's ID", async () => {
    const { start, told } = await fixture();
    const one = await start(1, { material: material() });
    one.transport.setPeers([{ id: 2, host: 'node-2', port: 1 }]);
    await start(2, { material: material(issue(['node-3', HOST])) });
    await told(
      "1: refused node 2: the caller's certificate is for node-3, 127.0.0.1, not for node-2",
    );
  });

  it("accepts an unknown node that may be a member, if it has a member's name", async () => {
    const { start, signal, told } = await fixture();
    const one = await start(1, { material: material() });
    one.transport.setPeers([]);
    const two = await start(2, { material: material(issue(['anything', HOST])) });
    await told('refused node 2: node 2 is not a member known here');
    one.recorder.guests = [2];
    await talk(signal, one, two);
  });

  it.each<[string, object, string]>([
    ['for clientAuth only', { onlyFor: 'clientAuth' }, "(CN=app.example) is a client's"],
    ['for any usage', {}, 'is for app.example, which is not known here as the name of a node'],
  ])("refuses a client's certificate %s under an unused id", async (_what, terms, why) => {
    const { start, told } = await fixture();
    const one = await start(1, { material: material() });
    one.transport.setPeers([]);
    one.recorder.guests = [2];
    await start(2, { material: material(issue(['app.example'], terms)) });
    await told(`1: refused node 2: the caller's certificate ${why}`);
    expect(one.recorder.connections).toEqual([]);
  });

  it('disconnects a guest that turns out to have the id of a member at another host', async () => {
    const { start, signal, told } = await fixture();
    const one = await start(1, { material: material() });
    one.transport.setPeers([]);
    one.recorder.guests = [2];
    await talk(signal, one, await start(2, { material: material() }));
    one.transport.setPeers([{ id: 2, host: 'node-2', port: 1 }]);
    await told("1: lost node 2: the caller's certificate is for 127.0.0.1, not for node-2");
  });

  it('compares no names if name checks are disabled', async () => {
    const { start, signal } = await fixture();
    const tls = { material: material(issue(['elsewhere'])), checkNames: false };
    await talk(signal, await start(1, tls), await start(2, tls));
  });

  it('reports a plaintext caller where TLS is required, at both ends', async () => {
    const { start, told } = await fixture();
    await start(1, { material: material() });
    await start(2, undefined);
    const why = 'the caller uses plaintext, but this node accepts only TLS';
    await told(`1: refused a caller at 127.0.0.1: ${why}`);
    await told(`2: node 1: refused: ${why}`);
  });

  it('reports it once, however often it calls', async () => {
    const { start, ports, events } = await fixture();
    await start(1, { material: material() });
    for (let call = 0; call < 3; call += 1) {
      const socket = connect({ host: HOST, port: ports[0]! });
      socket.resume().write('ruok');
      await new Promise((resolve) => socket.on('close', resolve));
    }
    expect(events.filter((event) => event.includes('uses plaintext'))).toHaveLength(1);
  });

  it('reports several callers at one address once each, even if their reasons alternate', async () => {
    const { start, ports, events } = await fixture();
    await start(1, { material: material() });
    const to = { host: HOST, port: ports[0]!, rejectUnauthorized: false };
    for (const speech of ['tls', 'plain', 'tls', 'plain']) {
      const socket = speech === 'tls' ? connectTls(to) : connect(to);
      socket.on('error', () => undefined);
      socket.resume();
      if (speech === 'plain') socket.write('ruok');
      await new Promise((resolve) => socket.on('close', resolve));
    }
    expect(events.filter((event) => event.includes('refused a caller'))).toHaveLength(2);
  });

  it('reports a peer that expects plaintext', async () => {
    const { start, told } = await fixture();
    await start(1, undefined);
    await start(2, { material: material() });
    await told(
      '1: refused a caller at 127.0.0.1: the caller uses TLS, but this node accepts only plaintext',
    );
    await told('2: node 1: it answers in plaintext: make it accept both TLS and plaintext first');
  });

  it('explains how an older release reacts to a TLS connection', async () => {
    const { start, told, ports } = await fixture();
    const older = createServer((socket) => socket.once('data', () => socket.destroy()));
    onTestFinished(() => void older.close());
    await new Promise<void>((resolve) => older.listen(ports[0], HOST, resolve));
    await start(2, { material: material() });
    await told(
      '2: node 1: it closed the connection during the TLS handshake. If it has no TLS, make it accept both TLS and plaintext first',
    );
  });

  describe('a caller that is not a node', () => {
    const call = async (options: ConnectionOptions) => {
      const { start, told, ports, signal } = await fixture();
      const one = await start(1, { material: material() });
      const to = { host: HOST, port: ports[0]!, rejectUnauthorized: false };
      const socket = connectTls({ ...to, ...options });
      let heard = '';
      socket.on('data', (text) => (heard += text.toString('latin1')));
      socket.on('error', () => undefined);
      await new Promise((resolve) => socket.on('close', resolve));
      return { told, heard, one, signal };
    };

    it('and presents no certificate is rejected for that', async () => {
      const { told, heard } = await call({});
      expect(heard).toContain('the caller presented no certificate');
      await told('refused a caller at 127.0.0.1: the caller presented no certificate');
    });

    it('and supports only an old TLS version is reported', async () => {
      const old = {
        minVersion: 'TLSv1',
        maxVersion: 'TLSv1.1',
        ciphers: 'ALL:@SECLEVEL=0',
      } as const;
      const { told } = await call(old);
      await told(
        'refused a caller at 127.0.0.1: no TLS version in common: this node supports 1.2 and 1.3',
      );
    });

    it('and has no cipher in common is reported', async () => {
      const { told } = await call({
        maxVersion: 'TLSv1.2',
        ciphers: 'ECDHE-RSA-AES128-GCM-SHA256',
      });
      await told('refused a caller at 127.0.0.1: no cipher in common');
    });
  });

  it('explains the alert of a called node that has other ciphers', async () => {
    const { start, told } = await fixture();
    await start(1, { material: material(), ciphers: 'TLS_AES_128_GCM_SHA256' });
    await start(2, { material: material(), ciphers: 'TLS_AES_256_GCM_SHA384' });
    await told('2: node 1: no cipher in common');
  });

  it('uses renewed certificates for new connections, and keeps existing ones', async () => {
    const { start, signal, told, members } = await fixture();
    const one = await start(1, { material: material() });
    const two = await start(2, { material: material() });
    await talk(signal, one, two);
    const next = new CertificateAuthority('the next CA');
    const ca = [authority!.certificate, next.certificate];
    one.transport.renewCertificates(material(issue(), { ca }));
    two.transport.renewCertificates({ ...next.issue([HOST]), ca });
    await talk(signal, one, two);
    expect(two.recorder.connections, 'the connection stands').toEqual(['+1']);
    const callAnew = async (): Promise<void> => {
      const before = two.recorder.connections.length;
      one.transport.setPeers([]);
      await signal.until(() => two.recorder.connections.length > before);
      one.transport.setPeers(members);
    };
    await callAnew();
    await talk(signal, one, two);
    // The previous certificate stays in use until this one is valid.
    const early = next.issue([HOST], { from: new Date(Date.now() + 3_600_000) });
    two.transport.renewCertificates({ ...early, ca });
    await callAnew();
    await talk(signal, one, two);
    one.transport.renewCertificates(material());
    await callAnew();
    await told("1: refused a caller at 127.0.0.1: the caller's certificate is not signed by a CA");
  });

  it('applies the limits for unidentified connections to stalled handshakes', async () => {
    const { start, signal, ports } = await fixture();
    const one = await start(1, { material: material() });
    let alive = 500;
    const sockets = Array.from({ length: alive }, () => connect({ host: HOST, port: ports[0]! }));
    onTestFinished(() => sockets.forEach((socket) => socket.destroy()));
    for (const socket of sockets) {
      socket.on('error', () => undefined);
      socket.on('close', () => (alive -= 1));
      socket.write(Uint8Array.of(0x16, 3, 1));
    }
    await vi.waitFor(
      () => expect(alive).toBeLessThanOrEqual(LIMITS.unidentifiedConnectionsMax),
      15_000,
    );
    const two = await start(2, { material: material() });
    await talk(signal, one, two);
    await vi.waitFor(() => expect(alive).toBe(0), 15_000);
    await talk(signal, one, two);
  });
});
