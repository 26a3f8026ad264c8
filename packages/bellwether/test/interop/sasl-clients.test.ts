import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClientOptions } from '@bellwether/client';
import { findFreePorts, titled, whyNoCertificates } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Caller, callByJava, callByKazoo, callByOwn, makePrivate } from './callers.ts';
import { CertificateFiles } from './certificate-files.ts';
import { java, kazoo, kazooPython, type Requirement, titleOf } from './requirements.ts';
import { serverCommand } from './server-command.ts';
import { ServerProcess } from './server-process.ts';

const HOST = '127.0.0.1';
const TIMEOUT_MS = 120_000;
const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule';

/** Names and passwords; the servers know another one for eve. */
const USERS = { ann: 'secret of ann', root: 'secret of root', eve: 'guessed' };
const JAAS_OF_SERVER = `Server {
  ${MODULE} required
  user_ann="${USERS.ann}"
  user_root="${USERS.root}"
  user_eve="never told";
};
`;
const JAAS_OF_CLIENTS = Object.entries(USERS)
  .map(
    ([name, password]) =>
      `${name} { ${MODULE} required username="${name}" password="${password}"; };`,
  )
  .join('\n');

/** A login attempt, and its outcome. */
interface Visit {
  /** strict: over TLS with a certificate, to a server that also requires SASL. */
  readonly to: 'open' | 'strict';
  readonly as?: keyof typeof USERS;
  readonly outcome: string;
}

const VISITS: readonly Visit[] = [
  { to: 'open', as: 'ann', outcome: 'sasl:ann' },
  { to: 'open', as: 'root', outcome: 'sasl:root, super' },
  { to: 'open', as: 'eve', outcome: 'refused' },
  { to: 'open', outcome: 'nobody' },
  { to: 'strict', as: 'ann', outcome: 'sasl:ann x509:CN=app' },
  { to: 'strict', as: 'root', outcome: 'sasl:root x509:CN=app, super' },
  { to: 'strict', as: 'eve', outcome: 'refused' },
  { to: 'strict', outcome: 'needs SASL' },
];
/** kazoo does not know this error code. */
const KAZOO_VISITS = VISITS.filter(({ outcome }) => outcome !== 'needs SASL');

const withTitles = (visits: readonly Visit[], outcomes: readonly string[]): readonly string[] =>
  visits.map(({ to, as: name = 'nobody' }, i) => `${to}: ${name}: ${outcomes[i] ?? 'nothing'}`);
const expectedOf = (visits: readonly Visit[]): readonly string[] =>
  withTitles(
    visits,
    visits.map(({ outcome }) => outcome),
  );

const hasPureSasl =
  kazooPython !== undefined && spawnSync(kazooPython, ['-c', 'import puresasl']).status === 0;
const kazooSasl: Requirement = {
  ...kazoo,
  missing: kazoo.missing ?? (hasPureSasl ? undefined : 'its Python has no pure_sasl'),
};
const noCertificates = whyNoCertificates();

describe.skipIf(noCertificates !== undefined)(
  titled('clients that log in by SASL, with users of a JAAS file', noCertificates),
  () => {
    let directory: string;
    let files: CertificateFiles;
    let servers: readonly ServerProcess[] = [];
    const ports = { open: 0, strict: 0 };

    beforeAll(async () => {
      directory = mkdtempSync(join(tmpdir(), 'bellwether-sasl-'));
      files = new CertificateFiles(directory);
      [ports.open = 0, ports.strict = 0] = await findFreePorts(2);
      const jaas = write('server.jaas', JAAS_OF_SERVER);
      const environment = { SERVER_JVMFLAGS: `-Djava.security.auth.login.config=${jaas}` };
      const strict = [
        `secureClientPort=${ports.strict}`,
        `secureClientPortAddress=${HOST}`,
        `ssl.keyStore.location=${files.server}`,
        `ssl.trustStore.location=${files.ca}`,
        'sessionRequireClientSASLAuth=true',
      ];
      const open = [`clientPort=${ports.open}`, `clientPortAddress=${HOST}`];
      servers = Object.entries({ open, strict }).map(([name, lines]) => {
        const all = [`dataDir=${join(directory, name)}`, 'superUser=root', ...lines];
        return new ServerProcess(serverCommand(write(`${name}.cfg`, all.join('\n'))), environment);
      });
      await Promise.all(servers.map((server) => server.waitForOutput(/listening for clients/)));
      const [toOpen, , , , toStrict] = VISITS;
      await Promise.all([toOpen!, toStrict!].map((visit) => makePrivate(ownCaller(visit))));
    }, TIMEOUT_MS);
    afterAll(async () => {
      await Promise.all(servers.map((server) => server.end('SIGKILL')));
      rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
    });

    function write(name: string, text: string): string {
      const file = join(directory, name);
      writeFileSync(file, text);
      return file;
    }

    function ownCaller({ to, as: username }: Visit): Caller<ClientOptions> {
      const tls = to === 'strict' && { tls: files.ownOptions('good') };
      const sasl = username && { sasl: { username, password: USERS[username] } };
      return { port: ports[to], options: { ...tls, ...sasl } };
    }

    function javaCaller({ to, as: section }: Visit): Caller<Record<string, string>> {
      const tls = to === 'strict' && files.javaOptions('good');
      // From 3.9.4 on the client has DIGEST-MD5 only outside that mode, which is on by default.
      const login = section && {
        'zookeeper.sasl.clientconfig': section,
        'zookeeper.fips-mode': 'false',
      };
      return { port: ports[to], options: { ...tls, ...login } };
    }

    function kazooCaller({ to, as: username }: Visit): Caller<Record<string, unknown>> {
      const tls = to === 'strict' && files.kazooOptions('good');
      const login = username && { mechanism: 'DIGEST-MD5', username, password: USERS[username] };
      return { port: ports[to], options: { ...tls, ...(login && { sasl_options: login }) } };
    }

    it('our own', async () => {
      const outcomes = await callByOwn(VISITS.map(ownCaller));
      expect(withTitles(VISITS, outcomes)).toEqual(expectedOf(VISITS));
    });

    it.skipIf(java.missing !== undefined)(
      titleOf(java),
      async () => {
        const jaas = write('clients.jaas', JAAS_OF_CLIENTS);
        const flags = [`-Djava.security.auth.login.config=${jaas}`];
        const outcomes = await callByJava(VISITS.map(javaCaller), directory, flags);
        expect(withTitles(VISITS, outcomes)).toEqual(expectedOf(VISITS));
      },
      TIMEOUT_MS,
    );

    it.skipIf(kazooSasl.missing !== undefined)(
      titleOf(kazooSasl),
      async () => {
        const outcomes = await callByKazoo(KAZOO_VISITS.map(kazooCaller));
        expect(withTitles(KAZOO_VISITS, outcomes)).toEqual(expectedOf(KAZOO_VISITS));
      },
      TIMEOUT_MS,
    );
  },
);
