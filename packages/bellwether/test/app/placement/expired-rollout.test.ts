/* Rollouts as Kubernetes does them, one node at a time and gated on readiness, after an expiry. */
import { X509Certificate } from 'node:crypto';
import {
  BUILT_COMMAND,
  CertificateAuthority,
  type Certified,
  findFreePortBlock,
  ManagedProcess,
  Replica,
  runToEnd,
  titled,
  whyNoCertificates,
} from '@bellwether/testbed';
import { describe, type ExpectStatic, it } from 'vitest';
import { scratchDirectory } from '../../support/scratch.ts';
import { type Program, PROGRAM } from './program.ts';

const HOST = '127.0.0.1';
/** Long enough for a cluster to form on a busy machine. */
const LIFETIME_MS = 20_000;
const POLL = { timeout: 60_000, interval: 100 };

/** Only the intermediate CA is trusted. */
function newIssuer() {
  const issuer = new CertificateAuthority('issuing', new CertificateAuthority('root'));
  const old = issuer.issue([HOST], { to: new Date(Date.now() + LIFETIME_MS) });
  return { issuer, old, ca: issuer.certificate };
}

async function untilExpired(expect: ExpectStatic, { cert }: Certified): Promise<void> {
  const endMs = Date.parse(new X509Certificate(cert).validTo);
  // OpenSSL compares whole seconds.
  await expect.poll(() => Date.now(), POLL).toBeGreaterThan(endMs + 1_000);
}

const listing = ({ cert }: Certified) => ({
  BELLWETHER_EXPIRED_PEERS: new X509Certificate(cert).fingerprint256,
});

const missing = whyNoCertificates();

describe.skipIf(missing)(
  titled('a rollout after the expiry', missing),
  { timeout: 180_000 },
  () => {
    it.for([
      { kind: 'without disks, keeping the key', hasDisks: false, keepsKey: true },
      { kind: 'without disks, with a new key', hasDisks: false, keepsKey: false },
      { kind: 'with disks, with a new key', hasDisks: true, keepsKey: false },
    ])('replaces replicas $kind', async ({ hasDisks, keepsKey }, { expect, onTestFinished }) => {
      const { issuer, old, ca } = newIssuer();
      const first = await findFreePortBlock(12);
      const directory = scratchDirectory({ 'main.mjs': PROGRAM });
      const places = Array.from({ length: hasDisks ? 3 : 6 }, (_, at) => first + 2 * at);
      const discovery = places.map((port) => `${HOST}:${port}`).join(',');
      const launch = (at: number, own: Certified, environment = {}) => {
        const command = [process.execPath, `${directory}/main.mjs`] as const;
        const program: Program = new Replica(command, { name: `replica ${at}`, environment });
        program.start();
        onTestFinished(() => program.kill());
        const joined = program.ask('join', {
          discovery,
          port: places[at]!,
          expectedReplicas: 3,
          tls: { material: { ...own, ca: [ca] } },
          ...(hasDisks && { dataDir: `${directory}/${at}` }),
        });
        return { program, joined };
      };
      const start = async (...args: Parameters<typeof launch>): Promise<Program> => {
        const { program, joined } = launch(...args);
        await joined;
        return program;
      };
      const replicas = await Promise.all([0, 1, 2].map((at) => start(at, old)));
      let count = await replicas[0]!.ask('count');
      await untilExpired(expect, old);

      const renewed = issuer.issue([HOST], keepsKey ? { key: old.key } : {});
      const environment = keepsKey ? {} : listing(old);
      if (!keepsKey && !hasDisks) {
        const { program, joined } = launch(5, renewed);
        joined.catch(() => undefined);
        const fingerprint = listing(old).BELLWETHER_EXPIRED_PEERS.replaceAll(':', '').toLowerCase();
        await expect
          .poll(() => program.ask('warnings'), POLL)
          .toContain(`BELLWETHER_EXPIRED_PEERS=${fingerprint}`);
        await program.kill();
      }
      for (const at of [2, 1, 0]) {
        // A StatefulSet stops a pod first. A Deployment waits until its replacement is ready.
        const previous = replicas[at]!;
        if (hasDisks) await previous.stop();
        replicas[at] = await start(hasDisks ? at : at + 3, renewed, environment);
        if (!hasDisks) await previous.stop();
        for (const replica of replicas) expect(await replica.ask('count')).toBe(++count);
      }
    });

    it('replaces servers', async ({ expect, onTestFinished }) => {
      const { issuer, old, ca } = newIssuer();
      const first = await findFreePortBlock(9);
      const directory = scratchDirectory();
      const peers = [1, 2, 3].map((id) => ({ id, host: HOST, port: first + id - 1 }));
      const start = async (nodeId: number, { key, cert }: Certified, environment = {}) => {
        const [client, health] = [2, 5].map((it) => ({ address: HOST, port: first + it + nodeId }));
        const tls = { key: 'node.pem', ca: 'ca.pem' };
        const config = { nodeId, dataDir: `${directory}/${nodeId}`, peers, client, health, tls };
        // Each release has its own files, as in an image.
        const files = { 'node.yaml': JSON.stringify(config), 'node.pem': key + cert, 'ca.pem': ca };
        const file = `${scratchDirectory(files)}/node.yaml`;
        const command = [process.execPath, BUILT_COMMAND, 'serve', file] as const;
        const server = new ManagedProcess(command, { name: `node ${nodeId}`, environment });
        server.start();
        onTestFinished(() => server.kill());
        const status = async () => (await fetch(`http://${HOST}:${health!.port}/ready`)).status;
        await expect.poll(status, POLL).toBe(200);
        return server;
      };
      const servers = await Promise.all([1, 2, 3].map((id) => start(id, old)));
      await untilExpired(expect, old);

      for (const id of [3, 2, 1]) {
        await servers[id - 1]!.stop();
        await start(id, issuer.issue([HOST]), listing(old));
        const create = ['create', `/${id}`, 'x', '--server', `${HOST}:${first + 2 + id}`];
        expect(await runToEnd([process.execPath, BUILT_COMMAND, ...create])).toMatchObject({
          code: 0,
        });
      }
    });
  },
);
