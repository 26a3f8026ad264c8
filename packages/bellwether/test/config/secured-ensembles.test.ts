import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { PASSWORD, storePath } from '../security/stores.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';

const AUTH = 'org.apache.zookeeper.server.auth';
const NETTY = 'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory';

/** Stores as `ssl` or `ssl.quorum` has them. */
const stores = (prefix: string, type: 'jks' | 'p12'): string => `
${prefix}.keyStore.location=${storePath(`keytool.${type}`)}
${prefix}.keyStore.password=${PASSWORD}
${prefix}.trustStore.location=${storePath(type === 'jks' ? 'trust.JKS' : 'trust.PKCS12')}
${prefix}.trustStore.password=${PASSWORD}`;

/** The certificate in the stores is for localhost. */
const MEMBERS = ['localhost', 'zk-2.example', 'zk-3.example']
  .map((host, at) => `server.${at + 1}=${host}:2888:3888;2181`)
  .join('\n');

/** The findings for a `zoo.cfg` whose node has the id 1 and a JAAS file. */
async function check(lines: string) {
  const directory = scratchDirectory({
    'jaas.conf': `Server { ${AUTH}.DigestLoginModule required user_ann="secret"; };`,
  });
  mkdirSync(join(directory, 'data'));
  writeFileSync(join(directory, 'data', 'myid'), '1');
  const file = join(directory, 'zoo.cfg');
  writeFileSync(file, `dataDir=${directory}/data\n${lines}\n`);
  vi.stubEnv('SERVER_JVMFLAGS', `-Djava.security.auth.login.config=${directory}/jaas.conf`);
  onTestFinished(() => void vi.unstubAllEnvs());
  return outcomeOf('serve', file, '--check');
}

/** As images, charts and operators write them. */
const ENSEMBLES: Readonly<Record<string, string>> = {
  'SASL for clients': `clientPort=2181
authProvider.1=${AUTH}.SASLAuthenticationProvider
requireClientAuthScheme=sasl`,
  'TLS on a port of its own, and between the nodes': `clientPort=2181
secureClientPort=3181
client.secure=true
ssl.clientAuth=need
sslQuorum=true
ssl.quorum.clientAuth=need
${NETTY}${stores('ssl', 'jks')}${stores('ssl.quorum', 'jks')}
${MEMBERS}`,
  'TLS everywhere, on one port': `client.portUnification=true
authProvider.x509=${AUTH}.X509AuthenticationProvider
sslQuorum=true
ssl.hostnameVerification=true
${NETTY}${stores('ssl', 'p12')}${stores('ssl.quorum', 'p12')}
${MEMBERS}`,
  'SASL between the nodes, with TLS below it': `quorum.auth.enableSasl=true
quorum.auth.learnerRequireSasl=true
quorum.auth.serverRequireSasl=true
authProvider.sasl=${AUTH}.SASLAuthenticationProvider
enforce.auth.enabled=true
enforce.auth.schemes=sasl,digest
sslQuorum=true${stores('ssl.quorum', 'p12')}
${MEMBERS}`,
};

test.each(Object.entries(ENSEMBLES))(
  "an ensemble's configuration is accepted unchanged: %s",
  async (_kind, lines) => {
    const { code, out, err } = await check(lines);
    expect(err).not.toContain('warning');
    expect({ code, out }).toMatchObject({
      code: 0,
      out: expect.stringMatching(/^the configuration is fine: node 1 of [13] member/) as string,
    });
  },
);

test('SASL between the nodes is refused without TLS, which would replace it', async () => {
  const lines = `quorum.auth.enableSasl=true\nquorum.auth.serverRequireSasl=true\n${MEMBERS}`;
  const { code, err } = await check(lines);
  expect(code).toBe(2);
  expect(err).toContain('sslQuorum=true authenticates the nodes');
});
