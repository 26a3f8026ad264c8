import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from '@bellwether/client';
import { findFreePorts, whyNoCertificates } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { CertificateFiles } from './certificate-files.ts';
import { KafkaBrokers } from './kafka.ts';
import { kafka, titleOf } from './requirements.ts';
import { serverCommand } from './server-command.ts';
import { ServerProcess } from './server-process.ts';

const TIMEOUT_MS = 120_000;
const HOST = '127.0.0.1';
const isMissing = kafka.missing !== undefined || whyNoCertificates() !== undefined;

describe.skipIf(isMissing)(titleOf(kafka), () => {
  it(
    'connects over TLS with a certificate, and protects its znodes',
    async () => {
      const directory = mkdtempSync(join(tmpdir(), 'bellwether-kafka-tls-'));
      const files = new CertificateFiles(directory);
      const [port = 0, broker = 0] = await findFreePorts(2);
      const settings = `nodeId: 1
dataDir: data
tls: { key: ${files.server}, ca: ${files.ca}, clients: { address: ${HOST}, port: ${port} } }
`;
      writeFileSync(join(directory, 'node.yaml'), settings);
      const server = new ServerProcess(serverCommand(join(directory, 'node.yaml')));
      const processes = [server];
      onTestFinished(async () => {
        await Promise.all(processes.map((each) => each.end('SIGKILL')));
        rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
      });
      await server.waitForOutput(/listening for clients/);
      const brokers = await KafkaBrokers.start(`${HOST}:${port}`, [broker], directory, {
        'zookeeper.ssl.client.enable': 'true',
        'zookeeper.clientCnxnSocket': 'org.apache.zookeeper.ClientCnxnSocketNetty',
        'zookeeper.ssl.keystore.location': files.clients.good,
        'zookeeper.ssl.truststore.location': files.ca,
        'zookeeper.set.acl': 'true',
      });
      processes.push(...brokers.brokers);
      await brokers.createTopic('secured');
      const client = await Client.connect(`${HOST}:${port}/kafka`, {
        tls: files.ownOptions('good'),
      });
      const { acls } = await client.getAcl('/brokers/topics/secured');
      expect(acls).toContainEqual({ perms: 31, scheme: 'x509', id: 'CN=app' });
      await client.close();
    },
    TIMEOUT_MS,
  );
});
