import { once } from 'node:events';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'node:tls';
import { Client, type TlsOptions } from '@bellwether/client';
import {
  CertificateAuthority,
  titled,
  type Certified,
  whyNoCertificates,
} from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { withCluster } from './cluster-fixture.ts';
import { poll } from './poll.ts';
import type { TestNode } from './test-node.ts';

/** How often all nodes get new certificates; a node takes up to two seconds to use one. */
const RENEWALS = Number(process.env['BELLWETHER_RENEWALS'] ?? 15);
/** Between one renewal, when all use it, and the next. */
const PAUSE_MS = Number(process.env['BELLWETHER_RENEWAL_PAUSE_MS'] ?? 0);
const USED_DEADLINE_MS = 20_000;
const TIMEOUT_MS = 60_000 + RENEWALS * (PAUSE_MS + USED_DEADLINE_MS);
/** Between two writes: the cluster is to be busy, and not the machine. */
const WRITE_PAUSE_MS = 5;
const HELD_UP_MS = 150;
const HOST = '127.0.0.1';

/** All certificates that the nodes are to have, one after the other, in one file. */
class Renewals {
  readonly #directory = mkdtempSync(join(tmpdir(), 'bellwether-renewal-'));
  readonly #file = join(this.#directory, 'node.pem');
  readonly #certified: readonly Certified[];
  /** The TLS options of a client. */
  readonly tls: TlsOptions;
  /**
   * TLS between the nodes, and for clients on the port that also answers the tests in plaintext.
   */
  readonly config: readonly string[];

  /** They are made now: the command that signs them would hold up the writes. */
  constructor() {
    onTestFinished(() => rmSync(this.#directory, { recursive: true, force: true }));
    const authority = new CertificateAuthority();
    const ca = join(this.#directory, 'ca.pem');
    writeFileSync(ca, authority.certificate);
    this.tls = { ca: authority.certificate, ...authority.issue(['app']) };
    this.#certified = Array.from({ length: RENEWALS + 1 }, () => authority.issue([HOST]));
    const stores = ['ssl', 'ssl.quorum'].flatMap((prefix) => [
      `${prefix}.keyStore.location=${this.#file}`,
      `${prefix}.trustStore.location=${ca}`,
    ]);
    this.config = ['client.portUnification=true', 'sslQuorum=true', ...stores];
  }

  /** @returns the certificate that the nodes have from now on */
  use(count: number): string {
    const { key, cert } = this.#certified[count]!;
    writeFileSync(`${this.#file}.new`, `${key}${cert}`);
    renameSync(`${this.#file}.new`, this.#file);
    return cert;
  }
}

/** Resolves once the node has applied `count` renewals, for both clients and peers. */
async function hasTaken(node: TestNode, count: number): Promise<void> {
  await poll(`node ${node.id} uses renewal ${count}`, USED_DEADLINE_MS, async () => {
    const timesFor = (use: string): number =>
      node.output.split(`renewed certificates for=${use} `).length - 1;
    return Math.min(timesFor('clients'), timesFor('peers')) >= count ? true : undefined;
  });
}

/** The certificate that a node shows to a client that comes now. */
async function shownBy({ clientPort }: TestNode, tls: TlsOptions): Promise<string | undefined> {
  const socket = connect({ ...tls, host: HOST, port: clientPort });
  await once(socket, 'secureConnect');
  const certificate = socket.getPeerX509Certificate();
  socket.destroy();
  return certificate?.toString();
}

/** Writes through one node until it is stopped; rejects when a write fails. */
class Writes {
  count = 0;
  gapMsMax = 0;
  readonly #client: Client;
  readonly #done: Promise<void>;
  #isStopped = false;

  private constructor(client: Client, path: string) {
    this.#client = client;
    this.#done = this.#run(path);
    // `stop` reports the error.
    this.#done.catch(() => undefined);
  }

  static async start({ id, address }: TestNode, tls: TlsOptions): Promise<Writes> {
    const client = await Client.connect(address, { tls });
    const { path } = await client.create(`/writes-${id}`, '');
    return new Writes(client, path);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
    await this.#client.close();
  }

  async #run(path: string): Promise<void> {
    for (; !this.#isStopped; this.count++) {
      const startedMs = performance.now();
      // The version reveals a write that was applied twice.
      await this.#client.setData(path, String(this.count), { version: this.count });
      this.gapMsMax = Math.max(this.gapMsMax, performance.now() - startedMs);
      await sleep(WRITE_PAUSE_MS);
    }
  }
}

const noCertificates = whyNoCertificates();

it.skipIf(noCertificates !== undefined)(
  titled('certificates are renewed under writes: none fails, and the leader stays', noCertificates),
  async () => {
    const renewals = new Renewals();
    const { tls, config } = renewals;
    renewals.use(0);
    await withCluster(
      async (cluster) => {
        const leader = await cluster.waitForLeader();
        const term = await leader.term();
        const delay = monitorEventLoopDelay();
        delay.enable();
        const writes = await Promise.all(cluster.nodes.map((node) => Writes.start(node, tls)));
        for (let i = 1; i <= RENEWALS; i++) {
          const cert = renewals.use(i);
          await Promise.all(cluster.nodes.map((node) => hasTaken(node, i)));
          for (const node of cluster.nodes) expect(await shownBy(node, tls)).toBe(cert);
          await sleep(PAUSE_MS);
        }
        await Promise.all(writes.map((each) => each.stop()));
        const figures = writes.map(({ count, gapMsMax }) => `${count}, ${Math.round(gapMsMax)} ms`);
        const heldUpMs = Math.round(delay.max / 1e6);
        console.log(
          `${RENEWALS} renewals; writes and the longest: ${figures.join('; ')}; ` +
            `the machine held up this process for ${heldUpMs} ms at most`,
        );
        for (const { output } of cluster.nodes) {
          expect(output).not.toMatch(/stay in use|Unsuccessful handshake/);
        }
        // A machine that holds up this process for this long holds up a leader too, which hands over then.
        if (heldUpMs < HELD_UP_MS) {
          expect(await cluster.waitForLeader()).toBe(leader);
          expect(await leader.term()).toBe(term);
        }

        // The nodes reconnect with their current certificates.
        const [follower] = await cluster.followers();
        await follower!.stop();
        follower!.start();
        expect(await follower!.waitUntilServing()).toBe('follower');
      },
      { config, without: ['tls', 'unprivileged', 'names'] },
    );
  },
  TIMEOUT_MS,
);
