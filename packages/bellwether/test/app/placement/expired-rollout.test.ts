/* Rollouts as Kubernetes does them, one node at a time and gated on readiness, after an expiry. */
import { X509Certificate } from 'node:crypto';
import {
  BUILT_COMMAND,
  CertificateAuthority,
  type Certified,
  findFreePortBlock,
  ManagedProcess,
  runToEnd,
  titled,
  WallClocks,
  whyNoCertificates,
  whyNoWallClocks,
} from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { scratchDirectory } from '../../support/scratch.ts';
import { type Program, PROGRAM, startProgram } from './program.ts';

const HOST = '127.0.0.1';
const LIFETIME_S = 3_600;
const POLL = { timeout: 60_000, interval: 100 };

/** Only the intermediate CA is trusted. */
function newIssuer() {
  const issuer = new CertificateAuthority('issuing', new CertificateAuthority('root'));
  const old = issuer.issue([HOST], { to: new Date(Date.now() + 1_000 * LIFETIME_S) });
  return { issuer, old, ca: issuer.certificate };
}

/** The wall clock of all processes that are started with its `environment`. */
function newClock() {
  const clocks = new WallClocks(scratchDirectory());
  return {
    environment: clocks.environmentOf(0),
    passExpiry: () => clocks.set(0, 2 * LIFETIME_S),
  };
}

function cleanUpAfter({ process: started }: ManagedProcess): void {
  void started!.waitForEnd().then(() => WallClocks.cleanUpAfter(started!.pid!));
}

const listing = ({ cert }: Certified) => ({
  BELLWETHER_EXPIRED_PEERS: new X509Certificate(cert).fingerprint256,
});

const missing = whyNoCertificates() ?? whyNoWallClocks();

describe.skipIf(missing)(
  titled('a rollout after the expiry', missing),
  { timeout: 180_000 },
  () => {
    it.for([
      { kind: 'without disks, keeping the key', hasDisks: false, keepsKey: true },
      { kind: 'without disks, with a new key', hasDisks: false, keepsKey: false },
      { kind: 'with disks, with a new key', hasDisks: true, keepsKey: false },
    ])('replaces replicas $kind', async ({ hasDisks, keepsKey }) => {
      const { issuer, old, ca } = newIssuer();
      const clock = newClock();
      const first = await findFreePortBlock(12);
      const directory = scratchDirectory({ 'main.mjs': PROGRAM });
      const places = Array.from({ length: hasDisks ? 3 : 6 }, (_, at) => first + 2 * at);
      const discovery = places.map((port) => `${HOST}:${port}`).join(',');
      const launch = (at: number, own: Certified, environment = {}) => {
        const command = [process.execPath, `${directory}/main.mjs`] as const;
        const program = startProgram(command, { ...clock.environment, ...environment });
        cleanUpAfter(program);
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
      clock.passExpiry();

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

    it('replaces servers', async () => {
      const { issuer, old, ca } = newIssuer();
      const clock = newClock();
      const first = await findFreePortBlock(9);
      const directory = scratchDirectory();
      const peers = [1, 2, 3].map((id) => ({ id, host: HOST, port: first + id - 1 }));
      const start = async (nodeId: number, { key, cert }: Certified, variables = {}) => {
        const [client, health] = [2, 5].map((it) => ({ address: HOST, port: first + it + nodeId }));
        const tls = { key: 'node.pem', ca: 'ca.pem' };
        const config = { nodeId, dataDir: `${directory}/${nodeId}`, peers, client, health, tls };
        // Each release has its own files, as in an image.
        const files = { 'node.yaml': JSON.stringify(config), 'node.pem': key + cert, 'ca.pem': ca };
        const file = `${scratchDirectory(files)}/node.yaml`;
        const command = [process.execPath, BUILT_COMMAND, 'serve', file] as const;
        const environment = { ...clock.environment, ...variables };
        const server = new ManagedProcess(command, { name: `node ${nodeId}`, environment });
        server.start();
        cleanUpAfter(server);
        onTestFinished(() => server.kill());
        const status = async () => (await fetch(`http://${HOST}:${health!.port}/ready`)).status;
        await expect.poll(status, POLL).toBe(200);
        return server;
      };
      const servers = await Promise.all([1, 2, 3].map((id) => start(id, old)));
      clock.passExpiry();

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
