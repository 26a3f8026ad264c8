import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClientOptions } from '@bellwether/client';
import { findFreePorts, isInstalled, titled, whyNoCertificates } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Caller, callByJava, callByKazoo, callByOwn, makePrivate } from './callers.ts';
import { CertificateFiles, type Shown, STORE_PASSWORD } from './certificate-files.ts';
import { findZooKeeperClasspath } from './java.ts';
import { java, kazoo, titleOf, zkCli } from './requirements.ts';
import { serverCommand } from './server-command.ts';
import { ServerProcess } from './server-process.ts';
import { runZkCli } from './zkcli.ts';

const HOST = '127.0.0.1';
const TIMEOUT_MS = 120_000;
/** New files are used within two seconds. */
const USED_DEADLINE_MS = 15_000;
const SERVERS = ['need', 'want', 'none'] as const;

/** A connection attempt, and its outcome. */
interface Visit {
  readonly to: (typeof SERVERS)[number];
  readonly shows?: Shown;
  /** Whether it verifies the name in the server's certificate; true by default. */
  readonly checksName?: false;
  readonly outcome: string;
}

const VISITS: readonly Visit[] = [
  { to: 'need', shows: 'good', outcome: 'x509:CN=app, super' },
  { to: 'need', outcome: 'refused' },
  { to: 'need', shows: 'expired', outcome: 'refused' },
  { to: 'need', shows: 'foreign', outcome: 'refused' },
  { to: 'want', shows: 'good', outcome: 'x509:CN=app' },
  { to: 'want', outcome: 'nobody' },
  { to: 'want', shows: 'expired', outcome: 'refused' },
  { to: 'want', shows: 'revoked', outcome: 'refused' },
  // The certificate of this server is for another host.
  { to: 'none', shows: 'good', outcome: 'refused' },
  { to: 'none', shows: 'good', checksName: false, outcome: 'nobody' },
  { to: 'none', checksName: false, outcome: 'nobody' },
];

/** The reasons for rejected clients in each server's log. */
const REASONS = [
  [
    "the client's certificate expired on",
    "the client's certificate is not signed by a CA that this node trusts: add its CA here, or add " +
      'the missing intermediate CA to its certificate file (its issuer is CN=another)',
    'the client presented no certificate: configure its key and certificate',
  ],
  ["the client's certificate expired on", "the client's certificate was revoked: issue a new one"],
  [
    "it rejects this node's certificate, which must cover the dialled name and come from a " +
      'CA that is trusted there',
  ],
];

function reasonsIn({ output }: ServerProcess): readonly string[] {
  const lines = output.matchAll(/Unsuccessful handshake .*reason="(.*?)( \d{4}-.*?)?" event=/g);
  return [...new Set(Array.from(lines, ([, reason = '']) => reason))];
}

const noCertificates = whyNoCertificates();
const hasKeytool = isInstalled('keytool');

describe.skipIf(noCertificates !== undefined)(
  titled('clients with and without certificates', noCertificates),
  () => {
    let directory: string;
    let files: CertificateFiles;
    let servers: readonly ServerProcess[];
    const ports = { need: 0, want: 0, none: 0 };

    beforeAll(async () => {
      directory = mkdtempSync(join(tmpdir(), 'bellwether-tls-'));
      files = new CertificateFiles(directory);
      const free = await findFreePorts(SERVERS.length);
      SERVERS.forEach((name, i) => (ports[name] = free[i]!));
      const settings = {
        'need.cfg': await ownPort(),
        'want.yaml': onePort(),
        'none.cfg': await onePortForAll(),
      };
      servers = Object.entries(settings).map(([name, text]) => {
        writeFileSync(join(directory, name), text);
        return new ServerProcess(serverCommand(join(directory, name)));
      });
      await Promise.all(servers.map((server) => server.waitForOutput(/listening for clients/)));
      const good = { to: 'need', shows: 'good', outcome: '' } as const;
      await Promise.all(
        [good, { ...good, to: 'want' } as const].map((visit) => makePrivate(ownCaller(visit))),
      );
      await makePrivate({ port: ports.none, options: {} });
    }, TIMEOUT_MS);
    afterAll(async () => {
      await Promise.all(servers.map((server) => server.end('SIGKILL')));
      rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
    });

    /** No plaintext port; the stores are in keytool's format. */
    async function ownPort(): Promise<string> {
      const [key, trust] = hasKeytool
        ? await Promise.all([files.jks(files.server), files.trustJks()])
        : [files.server, files.ca];
      return [
        `dataDir=${join(directory, 'need')}`,
        `secureClientPort=${ports.need}`,
        `secureClientPortAddress=${HOST}`,
        `ssl.keyStore.location=${key}`,
        `ssl.keyStore.password=${STORE_PASSWORD}`,
        `ssl.trustStore.location=${trust}`,
        `ssl.trustStore.password=${STORE_PASSWORD}`,
        'X509AuthenticationProvider.superUser=CN=app',
      ].join('\n');
    }

    function onePort(): string {
      return `nodeId: 1
dataDir: want
client: { address: ${HOST}, port: ${ports.want} }
tls:
  key: ${files.server}
  ca: ${files.ca}
  revocationLists: [${files.revocationList}]
  clients: { plainPort: both, certificates: want }
`;
    }

    async function onePortForAll(): Promise<string> {
      return [
        `dataDir=${join(directory, 'none')}`,
        `clientPort=${ports.none}`,
        `clientPortAddress=${HOST}`,
        'client.portUnification=true',
        'ssl.clientAuth=none',
        `ssl.keyStore.location=${await files.pkcs12(files.wrongName)}`,
        `ssl.keyStore.password=${STORE_PASSWORD}`,
      ].join('\n');
    }

    function ownCaller({ to, shows, checksName }: Visit): Caller<ClientOptions> {
      const lenient = checksName === false && { checkServerIdentity: () => undefined };
      return { port: ports[to], options: { tls: { ...files.ownOptions(shows), ...lenient } } };
    }

    function javaCaller({ to, shows, checksName }: Visit): Caller<Record<string, string>> {
      const lenient = checksName === false && { 'zookeeper.ssl.hostnameVerification': 'false' };
      return { port: ports[to], options: { ...files.javaOptions(shows), ...lenient } };
    }

    const titled = (outcomes: readonly string[]): readonly string[] =>
      VISITS.map(
        ({ to, shows = 'nothing' }, i) => `${to}: shows ${shows}: ${outcomes[i] ?? 'nothing'}`,
      );
    const expected = titled(VISITS.map(({ outcome }) => outcome));

    it('our own', async () => {
      expect(titled(await callByOwn(VISITS.map(ownCaller)))).toEqual(expected);
    });

    it.skipIf(java.missing !== undefined)(
      titleOf(java),
      async () => {
        expect(titled(await callByJava(VISITS.map(javaCaller), directory))).toEqual(expected);
      },
      TIMEOUT_MS,
    );

    it.skipIf(kazoo.missing !== undefined)(
      titleOf(kazoo),
      async () => {
        const callers = VISITS.map(({ to, shows }) => ({
          port: ports[to],
          options: files.kazooOptions(shows),
        }));
        const outcomes = await callByKazoo(callers);
        // It never verifies the server's name.
        const itsOwn = VISITS.map(({ to, outcome }) => (to === 'none' ? 'nobody' : outcome));
        expect(titled(outcomes)).toEqual(titled(itsOwn));
      },
      TIMEOUT_MS,
    );

    it.skipIf(zkCli.missing !== undefined)(
      titleOf(zkCli),
      async () => {
        const flags = Object.entries(files.javaOptions('good')).map(
          ([name, value]) => `-D${name}=${value}`,
        );
        const CLIENT_JVMFLAGS = ['-cp', findZooKeeperClasspath(), ...flags].join(' ');
        const commands = ['create /by-shell x x509:CN=app:r', 'getAcl /by-shell', 'whoami'];
        const said = await runZkCli(`${HOST}:${ports.need}`, commands, { CLIENT_JVMFLAGS });
        expect(said).toContain("'x509,'CN=app\n: r");
        expect(said).toMatch(/^x509: CN=app$/m);
      },
      TIMEOUT_MS,
    );

    it('a certificate that is revoked while the server runs', async () => {
      const leaving = ownCaller({ to: 'want', shows: 'leaving', outcome: '' });
      expect(await callByOwn([leaving])).toEqual(['x509:CN=leaving']);
      files.revokeLeaving();
      const outcome = expect.poll(() => callByOwn([leaving]), { timeout: USED_DEADLINE_MS });
      await outcome.toEqual(['refused']);
    });

    it('openssl s_client, with four-letter words', async () => {
      const answers = VISITS.map(async ({ to, shows, checksName }) => {
        const own = shows && ['-cert', files.clients[shows], '-key', files.clients[shows]];
        const name = checksName === false ? [] : ['-verify_ip', HOST, '-verify_return_error'];
        const args = ['-connect', `${HOST}:${ports[to]}`, '-CAfile', files.ca, '-quiet'];
        const client = new ServerProcess([
          ...(['openssl', 's_client'] as const),
          ...args,
          ...name,
          ...(own ?? []),
        ]);
        client.writeLine('srvr');
        await client.waitForEnd();
        return client.output.includes('Mode: standalone') ? 'served' : 'refused';
      });
      const served = VISITS.map(({ outcome }) => (outcome === 'refused' ? outcome : 'served'));
      expect(titled(await Promise.all(answers))).toEqual(titled(served));
      await expect
        .poll(() => servers.map(reasonsIn))
        .toEqual(
          // Our own client finds out why it is refused, which leaves more of them.
          REASONS.map((reasons) => expect.arrayContaining(reasons) as unknown),
        );
    });
  },
);
