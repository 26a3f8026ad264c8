import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import {
  CertificateAuthority,
  findFreePortBlock,
  titled,
  whyNoCertificates,
} from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type App, openApp } from '../../../src/app/app.ts';
import { EmbeddedBackend } from '../../../src/app/embedded/embedded-backend.ts';
import { REAL_PLATFORM } from '../../../src/app/embedded/platform.ts';
import { connectToCluster, joinCluster } from '../../../src/app/join-cluster.ts';
import { loggerFor } from '../../../src/app/log.ts';
import { type JoinOptions, settingsOf } from '../../../src/app/options.ts';
import { SCRIPT_LIMITS } from '../../../src/app/scripts/limits.ts';
import { errorsOf } from '../replicas.ts';
import { SLOW } from './handler-calls.ts';
import { linkedHosts } from './linked-replicas.ts';

const secret = 'the secret of these tests';
const QUIET = { log: false, closeOnSignals: false } as const;

/** A cluster of its own, with a process that has this many descriptors. */
async function startAlone(given: JoinOptions = { secret }, descriptors = 100_000) {
  const options = { discovery: `127.0.0.1:${await findFreePortBlock(2)}`, ...QUIET, ...given };
  const [settings, log] = [settingsOf(options, {}), loggerFor(false)];
  const processLimits = () => ({ ...REAL_PLATFORM.processLimits!(), descriptors });
  const identity = { id: randomBytes(8).toString('hex'), name: 'a' };
  const platform = { ...REAL_PLATFORM, processLimits };
  const backend = await EmbeddedBackend.start(settings, identity, log, platform);
  const app = await openApp(backend, { ...settings, log });
  onTestFinished(() => app.close());
  return { app, connectScript: () => connectToCluster(options) };
}

const echo = (socket: Socket): void => void socket.pipe(socket);
const greet = (socket: Socket): void => void socket.end('hello');
const greeting = async (app: App, address: string) => text(await app.connect(address));

async function roundTrip(socket: Socket, message: string): Promise<string> {
  socket.write(message);
  return String((await once(socket.resume(), 'data'))[0]);
}

describe('a stream', { timeout: 60_000 }, () => {
  it('carries bytes between replicas, encrypted, and without a majority', async (test) => {
    const hosts = await linkedHosts(2, test);
    const options = { probationMs: 0 };
    const [one, two] = await Promise.all([hosts.start(0, options), hosts.start(1, options)]);
    const { address } = one.app.listen(echo);
    // That stops the consensus and the probes, but no streams.
    hosts.cutOff(0);
    await expect.poll(() => one.backend.problem && two.backend.problem, SLOW).toBeDefined();
    const socket = await two.app.connect(address);
    expect([socket.isPaused(), 'encrypted' in socket]).toEqual([true, true]);
    const bytes = randomBytes(4 * 2 ** 20);
    expect((await buffer(socket.end(bytes))).equals(bytes)).toBe(true);
  });

  it('can answer after the end of the request, with allowHalfOpen', async () => {
    const { app } = await startAlone();
    const { address } = app.listen((socket) => {
      socket.allowHalfOpen = true;
      socket.resume().once('end', () => setImmediate(greet, socket));
    });
    expect(await text((await app.connect(address)).end('request'))).toBe('hello');
  });

  it('reaches only its own listener, and outlasts it', async () => {
    const { app } = await startAlone();
    const [echoing, greeter] = [app.listen(echo), app.listen(greet)];
    const socket = await app.connect(echoing.address);
    echoing.close();
    await expect(app.connect(echoing.address)).rejects.toMatchObject({ code: 'UNREACHABLE' });
    expect(await greeting(app, greeter.address)).toBe('hello');
    expect(await roundTrip(socket, 'still open')).toBe('still open');
  });

  it('is one of more than a replica accepts of scripts, all opened at once', async () => {
    const { app, connectScript } = await startAlone();
    const { address } = app.listen(echo);
    const length = SCRIPT_LIMITS.connectionsMax + 400;
    const sockets = await Promise.all(Array.from({ length }, () => app.connect(address)));
    const numbers = sockets.map((_, at) => String(at));
    const answers = sockets.map((socket, at) => roundTrip(socket, numbers[at]!));
    expect(await Promise.all(answers)).toEqual(numbers);
    await using script = await connectScript();
    expect(script.client.state).toBe('connected');
  });

  it('is refused beyond a share of the descriptors of either end, until one closes', async () => {
    const [{ app: small }, { app: large }] = await Promise.all([
      startAlone({ secret }, 4),
      startAlone(),
    ]);
    const [ofSmall, ofLarge] = [small.listen(echo).address, large.listen(greet).address];
    const [incoming, outgoing] = [await large.connect(ofSmall), await small.connect(ofLarge)];
    await expect(large.connect(ofSmall)).rejects.toThrow('it has 1 streams, its limit');
    await expect(small.connect(ofLarge)).rejects.toMatchObject({ code: 'OVERLOADED' });
    await Promise.all([incoming, outgoing].map((socket) => once(socket.destroy(), 'close')));
    expect(await greeting(small, ofLarge)).toBe('hello');
    const reconnect = async () => roundTrip(await large.connect(ofSmall), 'again');
    await expect.poll(reconnect, SLOW).toBe('again');
  });

  it('is destroyed if its listener fails, which the application reports', async () => {
    const { app } = await startAlone();
    const errors = errorsOf(app);
    const throwing = app.listen(() => {
      throw new Error('thrown');
    });
    const rejecting = app.listen((): unknown => Promise.reject(new Error('rejected')));
    for (const { address } of [throwing, rejecting]) await greeting(app, address).catch(() => '');
    expect(errors.join()).toMatch(/thrown.*rejected/);
  });

  it('ends with its application, even while it waits for a handshake', async () => {
    const [{ app }, { app: other }] = await Promise.all([startAlone(), startAlone()]);
    const mute = createServer((socket) => socket.on('error', () => {}).resume());
    await once(mute.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void mute.close());
    const nowhere = `a.1@127.0.0.1:${(mute.address() as AddressInfo).port}`;
    await expect(app.connect(nowhere, { timeoutMs: 50 })).rejects.toMatchObject({
      code: 'TIMED_OUT',
    });
    const length = 2 * SCRIPT_LIMITS.streamDialsMax;
    const dials = Array.from({ length }, () => app.connect(nowhere).catch(({ code }) => code));
    const sockets = [
      await other.connect(app.listen(echo).address),
      await app.connect(other.listen(echo).address),
    ];
    const closed = sockets.map((it) => new Promise((end) => it.resume().once('close', end)));
    await Promise.all([app.close(), ...closed]);
    expect(new Set(await Promise.all(dials))).toEqual(new Set(['STOPPED']));
    expect(() => app.listen(echo)).toThrow('closed');
  });

  it('needs an address, the same secret, and a replica that has one', async () => {
    const [{ app }, { app: stranger }] = await Promise.all([
      startAlone(),
      startAlone({ secret: 'another secret of these tests' }),
    ]);
    const { address } = app.listen(greet);
    await expect(stranger.connect(address)).rejects.toMatchObject({ code: 'WRONG_SECRET' });
    await expect(app.connect('no address')).rejects.toMatchObject({ code: 'BAD_OPTIONS' });
    expect(() => app.listen(undefined as never)).toThrow('listen()');
    await using lone = await joinCluster(QUIET);
    expect(() => lone.listen(greet)).toThrow('`discovery`');
    await expect(lone.connect(address)).rejects.toMatchObject({ code: 'BAD_OPTIONS' });
  });

  it.skipIf(whyNoCertificates())(
    titled('uses a renewed certificate once that is valid', whyNoCertificates()),
    async () => {
      const authority = new CertificateAuthority();
      const issue = (name: string, terms = {}) => ({
        ...authority.issue(['shop'], { name, ...terms }),
        ca: [authority.certificate],
      });
      const { app } = await startAlone({ tls: { material: issue('first') } });
      const { address } = app.listen((socket) => {
        socket.end(String((socket as TLSSocket).getPeerCertificate().subject.CN));
      });
      expect(await greeting(app, address)).toBe('first');
      app.renewCertificates(issue('second'));
      expect(await greeting(app, address)).toBe('second');
      app.renewCertificates(issue('early', { from: new Date(Date.now() + 3_600_000) }));
      expect(await greeting(app, address)).toBe('second');
    },
  );
});
