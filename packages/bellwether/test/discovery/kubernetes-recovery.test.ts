/*
 * Runs the steps for Kubernetes of docs/operating/recovery.md on nodes that find each other as pods do.
 * Kubernetes is mocked: `kubectl exec` runs locally, and the chart's `maintenance` stops the nodes.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '@bellwether/client';
import { BUILT_COMMAND, findFreePorts } from '@bellwether/testbed';
import { expect, it, onTestFailed, onTestFinished } from 'vitest';
import { Runbook } from '../docs/runbook.ts';
import { TestNode, THIS_MACHINE } from '../interop/test-node.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { publish, SERVICE, useNameServer } from './records.ts';

useNameServer();

const SECTION = 'In Kubernetes';
const PODS = [0, 1, 2];
const addressOf = (pod: number): string => `127.0.0.1${pod}`;

class Release {
  readonly book = new Runbook(scratchDirectory(), [process.execPath, BUILT_COMMAND]);
  readonly nodes: readonly TestNode[];
  #isInMaintenance = false;

  constructor([port = 0, peerPort, adminPort]: readonly number[]) {
    publish(Object.fromEntries(PODS.map((pod) => [`db${pod}.test`, addressOf(pod)])), port);
    this.nodes = PODS.map((nodeId) => {
      const address = addressOf(nodeId);
      const file = join(this.book.directory, `${nodeId}.yaml`);
      const places = { client: { address, port }, admin: { address, port: adminPort } };
      const discovery = { name: SERVICE, founders: PODS.length, peerPort };
      const settings = { nodeId, clusterId: 'zk.1234', dataDir: this.volumeOf(nodeId), discovery };
      writeFileSync(file, JSON.stringify({ ...settings, ...places, peerListenAddress: address }));
      mkdirSync(this.volumeOf(nodeId));
      return new TestNode(nodeId, port, file, {}, { ...THIS_MACHINE, address });
    });
  }

  volumeOf(pod: number): string {
    return join(this.book.directory, `volume-${pod}`);
  }

  async restart(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
    if (!this.#isInMaintenance) for (const node of this.nodes) node.start();
  }

  async run(position: number): Promise<void> {
    for (const command of this.book.commands(SECTION, position)) {
      const pods = command.includes('$N') ? PODS : [0];
      await Promise.all(pods.map((pod) => this.#run(command.replace('$N', String(pod)))));
    }
  }

  /** Sets the root's data, and returns what it was. */
  async swap(data: string): Promise<string> {
    await Promise.all(this.nodes.map((node) => node.waitUntilServing()));
    await using client = await Client.connect(this.nodes[2]!.address);
    await client.sync();
    const before = String((await client.getData('/')).data);
    await client.setData('/', data);
    return before;
  }

  async #run(command: string): Promise<void> {
    const [, pod, inPod] = /^kubectl exec (?:-i )?zk-bellwether-(\d) -- (.*)/.exec(command) ?? [];
    const maintenance = /^helm upgrade zk .* --set maintenance=(true|false)$/.exec(command)?.[1];
    if (inPod !== undefined)
      await this.book.shell(inPod.replaceAll('/data', this.volumeOf(Number(pod))));
    else if (maintenance !== undefined) this.#isInMaintenance = maintenance === 'true';
    else if (command.startsWith('kubectl delete pod')) await this.restart();
    else expect(command).toMatch(/^kubectl rollout status/);
  }
}

// Other systems have one address on loopback.
it.runIf(process.platform === 'linux')(
  'pods are recovered from one volume, and restored from a backup',
  { timeout: 120_000 },
  async () => {
    const release = new Release(await findFreePorts(3));
    const { book, nodes } = release;
    onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.kill()))));
    onTestFailed(() => console.error(nodes.map(({ output }) => output.slice(-3_000)).join('\n\n')));
    await release.restart();
    await release.swap('in the backup');
    await book.shell(`bellwether backup last.backup --all --server ${nodes[0]!.address}`);
    await release.swap('later');

    await Promise.all(nodes.map((node) => node.kill()));
    for (const pod of [0, 1]) rmSync(release.volumeOf(pod), { recursive: true });
    await release.restart();
    const health = () => book.shell(`bellwether health --server ${nodes[2]!.address} || true`);
    await expect.poll(health, { timeout: 45_000 }).toContain('bellwether recover');
    for (const step of [0, 1, 2, 3, 5]) await release.run(step);
    expect(await release.swap('recovered')).toBe('later');

    for (const step of [0, 2, 4, 5]) await release.run(step);
    expect(await release.swap('restored')).toBe('in the backup');
    expect(book.left((section) => section === SECTION)).toEqual([]);
  },
);
