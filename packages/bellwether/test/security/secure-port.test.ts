import { once } from 'node:events';
import { copyFileSync, readFileSync } from 'node:fs';
import { request } from 'node:https';
import { type AddressInfo, connect as connectPlain, createServer } from 'node:net';
import { Readable } from 'node:stream';
import { connect } from 'node:tls';
import { Client, type TlsOptions } from '@bellwether/client';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { certificateDaysLeft } from '../../src/node/reports/node-report.ts';
import { askAdmin } from '../../src/remote/admin/ask-admin.ts';
import { askWord } from '../../src/remote/ask-word.ts';
import { ServerTls } from '../../src/remote/server-tls.ts';
import { Authority } from '../../src/tls/authority.ts';
import type { ClientTlsConfig } from '../../src/tls/security-config.ts';
import { digestId } from '../../src/zookeeper/connections/digest-scheme.ts';
import { TestServer } from '../server/support/test-server.ts';
import { scratchDirectory } from '../support/scratch.ts';

const DAYS = 30;
const HOST = '127.0.0.1';
const SUPER_PASSWORD = 'root:secret';

/** An authority with a certificate for the node, and others for clients. */
class Certificates {
  readonly #directory = scratchDirectory();
  readonly #authority = new Authority(this.#directory, DAYS, Date.now());
  readonly node = this.#issue('node', 'localhost');

  get ca(): string {
    return this.#authority.certificateFile;
  }

  #issue(kind: 'node' | 'client', name: string): string {
    const hosts = kind === 'node' ? [name, HOST] : [];
    return this.#authority.issue({ kind, name, hosts }, DAYS).file;
  }

  /** What a client needs that trusts this authority. */
  tlsFor(name?: string): TlsOptions {
    const ca = readFileSync(this.ca);
    if (name === undefined) return { ca };
    const own = readFileSync(this.#issue('client', name));
    return { ca, key: own, cert: own };
  }
}

describe('a port for TLS', () => {
  let certificates: Certificates;
  let server: TestServer;
  let clients: Client[];
  beforeEach(() => {
    certificates = new Certificates();
    clients = [];
  });
  afterEach(async () => {
    for (const client of clients) await client.close();
    await server.stop();
  });

  async function start(how: Partial<ClientTlsConfig> = {}): Promise<void> {
    const files = {
      keyStore: { path: certificates.node },
      trustStore: { path: certificates.ca },
    };
    const tls = { files, callers: 'need', listen: undefined, otherPort: 'both' } as const;
    server = await TestServer.start({
      security: { clients: { ...tls, ...how }, superSubject: 'CN=root' },
    });
  }

  async function client(tls: TlsOptions | undefined): Promise<Client> {
    const options = tls === undefined ? {} : { tls };
    const one = await Client.connect(`localhost:${server.port}`, {
      ...options,
      connectTimeoutMs: 5_000,
    });
    clients.push(one);
    return one;
  }

  it('knows a client by its certificate, which ACLs can name', async () => {
    await start();
    const ann = await client(certificates.tlsFor('ann'));
    await ann.create('/own', 'x', { acls: [{ perms: 31, scheme: 'x509', id: 'CN=ann' }] });
    expect((await ann.getData('/own')).data.toString()).toBe('x');
    const ben = await client(certificates.tlsFor('ben'));
    await expect(ben.getData('/own')).rejects.toMatchObject({ code: 'noAuth' });
    const plain = await client(undefined);
    await expect(plain.getData('/own')).rejects.toMatchObject({ code: 'noAuth' });
    const root = await client(certificates.tlsFor('root'));
    expect((await root.getData('/own')).data.toString()).toBe('x');
  });

  it('rejects a missing or untrusted certificate, and says why', async () => {
    await start();
    await expect(client(certificates.tlsFor())).rejects.toMatchObject({
      code: 'cannotConnect',
      tlsFailure: 'certificateRequired',
    });
    const { key, cert } = new Certificates().tlsFor('ann');
    const foreign = { ...certificates.tlsFor(), key, cert } as TlsOptions;
    await expect(client(foreign)).rejects.toMatchObject({ code: 'cannotConnect' });
    const reasons = server.lines.flatMap(
      (line) => /Unsuccessful handshake .*reason="(.*?)"/.exec(line)?.[1] ?? [],
    );
    expect([...new Set(reasons)]).toEqual([
      'the client presented no certificate: configure its key and certificate',
      expect.stringMatching(
        /^the client's certificate is not signed by a CA that this node trusts: .*issuer is CN=Bellwether CA/,
      ),
    ]);
  });

  it('accepts clients without a certificate if that is allowed', async () => {
    await start({ callers: 'want' });
    const nobody = await client(certificates.tlsFor());
    await nobody.create('/open', 'x');
    await expect(
      nobody.create('/own', 'x', { acls: [{ perms: 31, scheme: 'x509', id: 'CN=ann' }] }),
    ).rejects.toMatchObject({ code: 'invalidACL' });
  });

  it('speaks TLS 1.2 and 1.3, and answers four-letter words', async () => {
    await start();
    for (const version of ['TLSv1.2', 'TLSv1.3'] as const) {
      const { ca, key, cert } = certificates.tlsFor('ann');
      const versions = { minVersion: version, maxVersion: version };
      const socket = connect({ host: HOST, port: server.port, ca, key, cert, ...versions });
      socket.write('ruok');
      const answer = await socket.setEncoding('utf8').toArray();
      expect(answer.join('')).toBe('imok');
    }
  });

  it('reports a plaintext client', async () => {
    await start({ otherPort: 'plain', listen: { address: HOST, port: 0 } });
    const socket = connectPlain({ host: HOST, port: server.server.secureAddress!.port });
    socket.write('ruok');
    expect(await socket.toArray()).toEqual([]);
    expect(server.lines.join('\n')).toContain(
      'the client uses plaintext, but this port accepts only TLS',
    );
    const { ca } = certificates.tlsFor();
    const secure = connect({ host: HOST, port: server.port, ca });
    await new Promise((resolve) => secure.on('error', () => undefined).once('close', resolve));
    expect(server.lines.join('\n')).toContain('the client uses TLS, but this port is plaintext');
  });

  it('uses renewed certificates for new connections', async () => {
    await start();
    const before = await client(certificates.tlsFor('ann'));
    server.wallAheadMs = Date.now() - server.wallMs;
    expect(certificateDaysLeft(server.replica.report())).toBe(DAYS - 1);
    const renewed = new Certificates();
    copyFileSync(renewed.node, certificates.node);
    copyFileSync(renewed.ca, certificates.ca);
    await expect
      .poll(() => server.lines.join('\n'), { timeout: 15_000 })
      .toContain('loaded renewed certificates');
    const after = await client(renewed.tlsFor('ann'));
    await after.create('/a', 'x');
    expect((await before.getData('/a')).data.toString()).toBe('x');
  });
});

describe('the admin server over TLS', () => {
  it('takes changes from the super user, by certificate or password', async () => {
    const certificates = new Certificates();
    const files = {
      keyStore: { path: certificates.node },
      trustStore: { path: certificates.ca },
    };
    const config = {
      address: HOST,
      port: 0,
      commandPath: '/commands',
      changes: 'local' as const,
    };
    const server = await TestServer.start({
      admin: config,
      digest: { superUser: digestId(SUPER_PASSWORD, 'SHA1') },
      security: { admin: { files, callers: 'want', accept: 'tls' }, superSubject: 'CN=root' },
    });
    const admin = server.admin(config);
    vi.spyOn(server.replica, 'handOver').mockResolvedValue('handed over');
    const { port } = await admin.listen();
    const ask = (tls: TlsOptions, headers: Record<string, string>): Promise<number | undefined> =>
      new Promise((resolve, reject) => {
        // Not this machine, as far as the name says.
        const change = { 'x-bellwether-change': 'yes', host: 'elsewhere.example', ...headers };
        const options = {
          ...tls,
          host: HOST,
          servername: 'localhost',
          port,
          path: '/commands/transfer',
          method: 'POST',
        };
        const asked = request({ ...options, headers: change }, (response) => {
          response.resume();
          resolve(response.statusCode);
        });
        asked.on('error', reject).end();
      });
    expect(await ask(certificates.tlsFor(), {})).toBe(403);
    expect(await ask(certificates.tlsFor('ann'), {})).toBe(403);
    expect(await ask(certificates.tlsFor('root'), {})).toBe(200);
    const basic = Buffer.from(SUPER_PASSWORD).toString('base64');
    expect(await ask(certificates.tlsFor(), { authorization: `Basic ${basic}` })).toBe(200);
    expect(await ask(certificates.tlsFor(), { authorization: `digest ${SUPER_PASSWORD}` })).toBe(
      200,
    );
    expect(await ask(certificates.tlsFor(), { authorization: 'digest root:wrong' })).toBe(403);
    await expect(fetch(`http://${HOST}:${port}/commands`)).rejects.toThrow();
    await admin.close();
    await server.stop();
  });
});

describe('a command that a TLS port refuses', () => {
  const TIMEOUT_MS = 1_500;

  async function start() {
    const certificates = new Certificates();
    const files = { keyStore: { path: certificates.node }, trustStore: { path: certificates.ca } };
    const config = { address: HOST, port: 0, commandPath: '', changes: 'local' } as const;
    const listen = { address: HOST, port: 0 };
    const server = await TestServer.start({
      admin: config,
      security: {
        clients: { files, callers: 'need', listen, otherPort: 'plain' },
        admin: { files, callers: 'need', accept: 'tls' },
      },
    });
    const admin = server.admin(config);
    onTestFinished(async () => {
      await admin.close();
      await server.stop();
    });
    const ca = readFileSync(certificates.ca);
    const foreign = new Certificates().tlsFor('ann') as ServerTls['options'];
    const cases = [
      [{}, 'requires TLS'],
      [{ tls: new ServerTls({ ca }) }, 'requires a client certificate'],
      [{ tls: new ServerTls({ ...foreign, ca }) }, "does not accept this client's certificate"],
    ] as const;
    return {
      cases,
      port: server.server.secureAddress!.port,
      adminPort: (await admin.listen()).port,
    };
  }

  it('names the cause for a four-letter word', async () => {
    const { cases, port } = await start();
    for (const [tls, cause] of cases) {
      await expect(askWord({ host: HOST, port, ...tls }, 'srvr', 10_000)).rejects.toThrow(cause);
    }
  });

  it.each(['GET', 'POST'] as const)(
    'names the cause for a %s to the admin server',
    async (method) => {
      const { cases, adminPort: port } = await start();
      for (const [tls, cause] of cases) {
        const body = method === 'POST' ? Readable.from([Buffer.from('data')]) : undefined;
        const asked = askAdmin(
          { host: HOST, port, path: '', isLocal: true, ...tls },
          { method, command: 'ruok', timeoutMs: 10_000, content: 'public', body },
        );
        await expect(asked).rejects.toThrow(cause);
      }
    },
  );

  it('names the cause if finding it takes longer than the timeout', async () => {
    const { port } = await start();
    let connections = 0;
    const slow = createServer((socket) => {
      socket.on('error', () => undefined);
      const forward = (): void => {
        const onward = connectPlain(port, HOST).on('error', () => socket.destroy());
        socket.pipe(onward).pipe(socket);
      };
      connections += 1;
      setTimeout(forward, connections === 2 ? TIMEOUT_MS + 100 : 0);
    });
    onTestFinished(() => void slow.close());
    await once(slow.listen(0, HOST), 'listening');
    const server = { host: HOST, port: (slow.address() as AddressInfo).port };
    await expect(askWord(server, 'srvr', TIMEOUT_MS)).rejects.toThrow('requires TLS');
  });
});
