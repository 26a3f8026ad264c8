import {
  CertificateAuthority,
  followFakeTimers,
  titled,
  TlsFront,
  whyNoCertificates,
  type Certified,
} from '@bellwether/testbed';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { realTime } from '@bellwether/basics';
import { Client } from '../../src/client.ts';
import type { ClientError } from '../../src/errors.ts';
import { NodeRuntime } from '../../src/node-runtime.ts';
import type { ClientOptions } from '../../src/options.ts';
import type { TlsOptions } from '../../src/tls-options.ts';
import { SingleServer, whyNoServer } from './single-server.ts';

const missing = whyNoServer ?? whyNoCertificates();
/** Far below `connectTimeoutMs`, since permanent errors are not retried for long. */
const SOON_MS = 5_000;
const EXPIRED = { to: new Date(Date.now() - 1_000) };

describe.skipIf(missing !== undefined)(titled('TLS', missing), () => {
  let single: SingleServer;
  let authority: CertificateAuthority;
  let localhost: Certified;
  const fronts: TlsFront[] = [];

  beforeAll(async () => {
    single = await SingleServer.start();
    authority = new CertificateAuthority();
    localhost = authority.issue(['localhost', '127.0.0.1']);
  }, 60_000);
  afterEach(() => Promise.all(fronts.splice(0).map((front) => front.stop())));
  afterAll(() => single.stop());

  async function front(options: Parameters<typeof TlsFront.start>[1] = localhost) {
    const started = await TlsFront.start(single.server.port, options);
    fronts.push(started);
    return started;
  }

  async function refusal(servers: string, options: ClientOptions): Promise<ClientError> {
    const begunMs = performance.now();
    const error = await Client.connect(servers, options).then(
      () => undefined,
      (failure: ClientError) => failure,
    );
    expect(performance.now() - begunMs).toBeLessThan(SOON_MS);
    expect(error).toMatchObject({ code: 'cannotConnect', retryable: false });
    return error!;
  }

  it('connects by name or address, and resumes TLS sessions', async () => {
    const { port, seen } = await front();
    const tls = { ca: authority.certificate };
    for (const host of ['localhost', '127.0.0.1']) {
      const client = await Client.connect(`${host}:${port}`, { tls });
      expect((await client.exists('/'))?.numChildren).toBeGreaterThan(0);
      const again = new Promise<void>((resolve) => client.once('reconnected', resolve));
      fronts[0]!.cut();
      await again;
      await client.close();
    }
    const [name, address] = [{ name: 'localhost' }, { name: false }];
    expect(seen).toMatchObject([
      { ...name, isResumed: false },
      { ...name, isResumed: true },
      { ...address, isResumed: false },
      { ...address, isResumed: true },
    ]);
  });

  it("resumes no session after the server's certificate has expired", async () => {
    const { port, seen } = await front();
    const client = await Client.connect(`localhost:${port}`, {
      tls: { ca: authority.certificate },
    });
    // OpenSSL keeps the real time, so the full handshake succeeds.
    onTestFinished(followFakeTimers(realTime));
    const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 31 * 86_400_000);
    onTestFinished(() => clock.mockRestore());
    const again = new Promise<void>((resolve) => client.once('reconnected', resolve));
    fronts[0]!.cut();
    await again;
    await client.close();
    expect(seen).toMatchObject([{ isResumed: false }, { isResumed: false }]);
  });

  it('resumes sessions only while its revocation lists are current and unchanged', async () => {
    const { port, seen } = await front();
    let crl = authority.revocationList({ to: new Date(Date.now() + 86_400_000) });
    const client = await Client.connect(`localhost:${port}`, {
      tls: () => ({ ca: authority.certificate, crl }),
    });
    const reconnect = (): Promise<void> =>
      new Promise((resolve) => {
        client.once('reconnected', resolve);
        fronts[0]!.cut();
      });
    await reconnect();
    crl = authority.revocationList({ to: new Date(Date.now() + 2 * 86_400_000) });
    await reconnect();
    await reconnect();
    onTestFinished(followFakeTimers(realTime));
    const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 3 * 86_400_000);
    onTestFinished(() => clock.mockRestore());
    await reconnect();
    await client.close();
    expect(seen.map(({ isResumed }) => isResumed)).toEqual([false, true, false, true, false]);
  });

  it('applies every revocation list in one text, and reports a missing or expired list', async () => {
    const issuing = new CertificateAuthority('issuing', authority);
    const issued = issuing.issue(['localhost']);
    const server = `localhost:${(await front(issued)).port}`;
    const ofRoot = authority.revocationList();
    const ca = authority.certificate + issuing.certificate;
    const withList = (list: string) => ({ tls: { ca, crl: Buffer.from(ofRoot + list) } });
    const reason = async (list: string) => (await refusal(server, withList(list))).message;
    await (await Client.connect(server, withList(issuing.revocationList()))).close();
    const expired = issuing.revocationList({ from: new Date(Date.now() - 86_400_000), ...EXPIRED });
    expect(await reason(expired)).toContain('renew crl in tls');
    expect(await reason('')).toContain('add its list to crl');
    issuing.revoke(issued);
    expect(await reason(issuing.revocationList())).toContain('revoked');
  });

  it('explains why a name that seems to match does not', async () => {
    const { port } = await front(authority.issue(['*.zk.test']));
    const tls = { ca: authority.certificate, servername: 'a.b.zk.test' };
    const { message } = await refusal(`localhost:${port}`, { tls });
    expect(message).toContain('but for *.zk.test (a wildcard matches one label');
  });

  it('matches names without regard to case and trailing dots, and sends SNI without the dot', async () => {
    const { port, seen } = await front(authority.issue(['*.ZK.test.']));
    const lookup = () => Promise.resolve(['127.0.0.1']);
    const runtime = new NodeRuntime({ ca: authority.certificate }, lookup);
    await (await Client.connect(`zk-1.zk.test.:${port}`, { runtime })).close();
    expect(seen).toMatchObject([{ name: 'zk-1.zk.test' }]);
  });

  it('checks each server by its own name', async () => {
    const [one, two] = [authority.issue(['zk1.test']), authority.issue(['zk2.test'])];
    const [first, second] = [await front(one), await front(two)];
    const runtime = new NodeRuntime({ ca: authority.certificate }, () =>
      Promise.resolve(['127.0.0.1']),
    );
    const right = `zk1.test:${first.port},zk2.test:${second.port}`;
    const client = await Client.connect(right, { runtime });
    const begun = client.server?.port;
    const again = new Promise<void>((resolve) => client.once('reconnected', resolve));
    first.cut();
    second.cut();
    await again;
    expect(client.server?.port).not.toBe(begun);
    await client.close();
    const wrong = `zk2.test:${first.port},zk1.test:${second.port}`;
    expect((await refusal(wrong, { runtime })).tlsFailure).toBe('wrongName');
  });

  it('reports the names that a certificate is valid for', async () => {
    const { port } = await front(authority.issue(['zk1.test', '10.0.0.1']));
    const tls = { ca: authority.certificate };
    const { message, tlsFailure } = await refusal(`localhost:${port}`, { tls });
    expect(tlsFailure).toBe('wrongName');
    expect(message).toContain('not for localhost, but for zk1.test, 10.0.0.1');
    const client = await Client.connect(`localhost:${port}`, {
      tls: { ...tls, servername: 'zk1.test' },
    });
    await client.close();
  });

  it.each<[string, () => Promise<string>, () => ClientOptions]>([
    [
      'expired',
      async () => `localhost:${(await front(authority.issue(['localhost'], EXPIRED))).port}`,
      () => ({ tls: { ca: authority.certificate } }),
    ],
    ['unknownAuthority', async () => `localhost:${(await front()).port}`, () => ({ tls: true })],
    ['plainServer', () => Promise.resolve(single.server.address), () => ({ tls: true })],
    ['tlsServer', async () => `localhost:${(await front()).port}`, () => ({})],
    [
      'nothingInCommon',
      async () => `localhost:${(await front({ ...localhost, maxVersion: 'TLSv1.2' })).port}`,
      () => ({ tls: { ca: authority.certificate, minVersion: 'TLSv1.3' } }),
    ],
    [
      'badOptions',
      async () => `localhost:${(await front()).port}`,
      () => ({ tls: () => Promise.reject(new Error('no such file')) }),
    ],
  ])('fails fast on a permanent error: %s', async (tlsFailure, servers, options) => {
    const error = await refusal(await servers(), options());
    expect(error).toMatchObject({ tlsFailure });
  });

  it.each(['TLSv1.2', 'TLSv1.3'] as const)('with certificates for both: %s', async (version) => {
    const wanting = { requestCert: true, rejectUnauthorized: true, ca: authority.certificate };
    const { port, seen } = await front({ ...localhost, ...wanting, maxVersion: version });
    const servers = `localhost:${port}`;
    const { ca, ann } = { ca: authority.certificate, ann: authority.issue(['ann']) };
    expect((await refusal(servers, { tls: { ca } })).tlsFailure).toBe('certificateRequired');
    const stranger = new CertificateAuthority('stranger').issue(['ann']);
    const refused = await refusal(servers, { tls: { ca, ...stranger } });
    expect(refused.tlsFailure).toBe('certificateRefused');
    const client = await Client.connect(servers, { tls: { ca, ...ann } });
    await client.close();
    expect(seen).toMatchObject([{ client: 'ann' }]);
  });

  it('connects to the server with a valid certificate', async () => {
    const [bad, good] = [await front(authority.issue(['zk1.test'])), await front()];
    for (let i = 0; i < 5; i++) {
      const servers = `localhost:${bad.port},localhost:${good.port}`;
      const client = await Client.connect(servers, { tls: { ca: authority.certificate } });
      expect(client.server?.port).toBe(good.port);
      await client.close();
    }
  });

  it('presents a renewed certificate on the next connection, without resumption', async () => {
    const wanting = { requestCert: true, rejectUnauthorized: true, ca: authority.certificate };
    const gate = await front({ ...localhost, ...wanting });
    let own = authority.issue(['before']);
    const tls = (): TlsOptions => ({ ca: Buffer.from(authority.certificate), ...own });
    const client = await Client.connect(`localhost:${gate.port}`, { tls });
    for (const renewed of [own, authority.issue(['after'])]) {
      own = renewed;
      const again = new Promise<void>((resolve) => client.once('reconnected', resolve));
      gate.cut();
      await again;
    }
    await client.close();
    expect(gate.seen).toMatchObject([
      { client: 'before', isResumed: false },
      { client: 'before', isResumed: true },
      { client: 'after', isResumed: false },
    ]);
  });

  it('retries in the background until the server has a valid certificate', async () => {
    const gate = await front(authority.issue(['localhost'], EXPIRED));
    const client = new Client(`localhost:${gate.port}`, { tls: { ca: authority.certificate } });
    await expect(client.connected()).rejects.toMatchObject({ tlsFailure: 'expired' });
    gate.renew(localhost);
    await new Promise<void>((resolve) => client.once('connected', resolve));
    await client.close();
  });

  it('rejects invalid options immediately', () => {
    const make = (tls: TlsOptions) => () => new Client('localhost', { tls });
    expect(make({ ca: '/etc/ca.pem' })).toThrow('tls.ca is not a PEM certificate');
    expect(make({ cert: 'x', key: 'y' })).toThrow('invalid TLS options');
  });
});
