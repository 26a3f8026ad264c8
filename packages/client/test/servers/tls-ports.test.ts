import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  CertificateAuthority,
  findFreePorts,
  whyNoCertificates,
  titled,
} from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Client } from '../../src/client.ts';
import type { ClientOptions } from '../../src/options.ts';
import { TestServer } from './ensemble.ts';
import { TESTED, type System } from './systems.ts';

/** Debian's ZooKeeper lists only some of the jars that its TLS port needs. */
const DEBIAN_JAR = '/usr/share/java/zookeeper.jar';
const DEBIAN_CLASSPATH = [
  DEBIAN_JAR,
  ...['codec', 'resolver', 'transport-native-unix-common'].map((name) =>
    DEBIAN_JAR.replace('zookeeper', `netty-${name}`),
  ),
].join(':');
const NETTY = '-Dzookeeper.serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory';

/** Each server rejects clients in its own way. All use the same zoo.cfg. */
describe.each(TESTED.map((system) => [system.name, system] as const))(
  'TLS with %s',
  (_name, system) => {
    const missing = system.missing ?? whyNoCertificates();
    describe.skipIf(missing !== undefined)(titled('and certificates for both', missing), () => {
      let directory: string;
      let authority: CertificateAuthority;
      let ca: string;
      let server: TestServer;
      let servers: string;

      beforeAll(async () => {
        directory = mkdtempSync(join(tmpdir(), 'bellwether-client-tls-'));
        authority = new CertificateAuthority();
        ca = authority.certificate;
        const [plain = 0, secure = 0] = await findFreePorts(2);
        servers = `localhost:${secure}`;
        server = new TestServer(plain, commandFor(system, directory, authority, [plain, secure]));
        server.start();
        await server.waitUntilServing();
      }, 130_000);
      afterAll(async () => {
        await server.kill();
        rmSync(directory, { recursive: true, force: true });
      });

      const refusal = (options: ClientOptions, where = servers): Promise<unknown> =>
        Client.connect(where, options).then(
          (client) => client.close(),
          (error: unknown) => error,
        );

      it('is identified by the name in its certificate, and reconnects', async () => {
        const client = await Client.connect(servers, { tls: { ca, ...authority.issue(['ann']) } });
        expect((await client.exists('/'))?.numChildren).toBeGreaterThan(0);
        const acls = [{ perms: 31, scheme: 'x509', id: 'CN=ann' }];
        await client.create('/mine', 'x', { acls });
        const again = new Promise<void>((resolve) => client.once('reconnected', resolve));
        await server.kill();
        server.start();
        await again;
        expect((await client.getData('/mine')).data.toString()).toBe('x');
        await client.close();
      }, 130_000);

      it('learns why it is rejected', async () => {
        const stranger = new CertificateAuthority('stranger').issue(['eve']);
        const required = await refusal({ tls: { ca } });
        expect(required).toMatchObject({ tlsFailure: 'certificateRequired' });
        const refused = await refusal({ tls: { ca, ...stranger } });
        expect(refused).toMatchObject({ tlsFailure: 'certificateRefused' });
        expect(await refusal({})).toMatchObject({ tlsFailure: 'tlsServer' });
        const plain = await refusal({ tls: { ca } }, server.address);
        expect(plain).toMatchObject({ tlsFailure: 'plainServer' });
      });
    });
  },
);

function commandFor(
  system: System,
  directory: string,
  authority: CertificateAuthority,
  [plain, secure]: readonly [number, number],
): readonly [string, ...string[]] {
  const own = authority.issue(['localhost']);
  const file = (name: string): string => join(directory, name);
  writeFileSync(file('own.pem'), `${own.cert}${own.key}`);
  writeFileSync(file('ca.pem'), authority.certificate);
  mkdirSync(file('data'));
  const lines = [
    'tickTime=500',
    'minSessionTimeout=1000',
    `dataDir=${file('data')}`,
    `clientPort=${plain}`,
    'clientPortAddress=127.0.0.1',
    `secureClientPort=${secure}`,
    'secureClientPortAddress=127.0.0.1',
    `ssl.keyStore.location=${file('own.pem')}`,
    `ssl.trustStore.location=${file('ca.pem')}`,
    'authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider',
    '4lw.commands.whitelist=*',
    ...system.extraConfig,
  ];
  writeFileSync(file('zoo.cfg'), `${lines.join('\n')}\n`);
  const [program, ...args] = system.command(file('zoo.cfg'));
  if (program !== 'java') return [program, ...args];
  return [program, NETTY, ...args.map((arg) => (arg === DEBIAN_JAR ? DEBIAN_CLASSPATH : arg))];
}
