import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '@bellwether/client';
import { CertificateFiles, findFreePorts } from '@bellwether/testbed';
import { expect, onTestFailed, onTestFinished } from 'vitest';
import { publish, SERVICE } from '../discovery/records.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { TestNode, THIS_MACHINE } from './test-node.ts';

export const PATIENTLY = { timeout: 45_000 };
export const ALL = [1, 2, 3];
export const SUPER = ['--auth', 'super:test'];
const ZNODES = 100;

/** The ids in a node's `peers`; none for a configuration without that setting. */
type Listed = readonly number[] | 'discovery';

const hostOf = (id: number): string => `db${id}.test`;
const addressOf = (id: number): string => `127.0.0.${30 + id}`;

/** Three machines with names and the same ports. With YAML, the nodes use TLS among themselves. */
export class ThreeMachines {
  readonly directory = scratchDirectory({ password: 'test\n' });
  readonly #certificates = new CertificateFiles(join(this.directory, 'certs'));
  readonly #nodes: readonly TestNode[];
  readonly #format: 'yaml' | 'cfg';
  readonly #port: number;
  readonly #peerPort: number;

  private constructor(format: 'yaml' | 'cfg', [port = 0, peerPort = 0]: readonly number[]) {
    this.#format = format;
    this.#port = port;
    this.#peerPort = peerPort;
    publish(Object.fromEntries(ALL.map((id) => [hostOf(id), addressOf(id)])), port);
    this.#nodes = ALL.map((id) => {
      const file = join(this.directory, `${id}.${format}`);
      const node = new TestNode(id, port, file, {}, { ...THIS_MACHINE, address: addressOf(id) });
      onTestFinished(() => node.kill());
      onTestFailed(() => void process.stderr.write(`--- node ${id}\n${node.logTail}\n`));
      return node;
    });
  }

  static async create(format: 'yaml' | 'cfg'): Promise<ThreeMachines> {
    return new ThreeMachines(format, await findFreePorts(2));
  }

  node(id: number): TestNode {
    return this.#nodes[id - 1]!;
  }

  /** Starts or restarts a node. */
  async start(id: number, listed: Listed): Promise<TestNode> {
    const node = this.node(id);
    await node.kill();
    const isCfg = this.#format === 'cfg' && listed !== 'discovery';
    writeFileSync(node.configFile, isCfg ? this.#zooCfg(id, listed) : this.#yaml(id, listed));
    node.start();
    return node;
  }

  async erase(id: number): Promise<void> {
    await this.node(id).kill();
    rmSync(this.#dataOf(id), { recursive: true });
  }

  async startWithData(id: number, listed: Listed): Promise<TestNode> {
    const node = await this.start(id, listed);
    await node.waitUntilServing();
    const client = await Client.connect(node.address);
    await client.create('/data');
    await Promise.all(Array.from({ length: ZNODES }, (_, at) => client.create(`/data/${at}`)));
    await client.close();
    return node;
  }

  /** Waits until the node either serves or has logged `text`, and requires the latter. */
  async expectWaiting(id: number, text: string): Promise<void> {
    const node = this.node(id);
    const hasDecided = async () => node.output.includes(text) || (await node.mode()) !== undefined;
    await expect.poll(hasDecided, PATIENTLY).toBe(true);
    expect(await node.mode(), `the mode of node ${id}`).toBeUndefined();
  }

  /** Requires three voters, and that the others have all data after a restart without `first`. */
  async expectGrown(first: number): Promise<void> {
    const isWell = async () =>
      (await outcomeOf('members', '--server', this.node(first).address)).out;
    await expect.poll(isWell, PATIENTLY).toContain('3 of 3 voters up');
    for (const node of this.#nodes) {
      await expect.poll(async () => (await node.view())?.voters, PATIENTLY).toEqual(ALL);
      await this.#expectData(node);
    }
    await Promise.all(this.#nodes.map((node) => node.kill()));
    const others = this.#nodes.filter(({ id }) => id !== first);
    for (const node of others) node.start();
    for (const node of others) await this.#expectData(node);
  }

  async #expectData(node: TestNode): Promise<void> {
    await node.waitUntilServing();
    const client = await Client.connect(node.address);
    const stat = await client.exists('/data');
    await client.close();
    expect(stat?.numChildren).toBe(ZNODES);
  }

  #dataOf(id: number): string {
    return join(this.directory, `data-${id}`);
  }

  #yaml(id: number, listed: Listed): string {
    const [clientPort, port] = [this.#port, this.#peerPort];
    const members =
      listed === 'discovery'
        ? {
            discovery: { name: SERVICE, initialMembers: 3, peerPort: port },
            peerListenAddress: addressOf(id),
          }
        : { peers: listed.map((peer) => ({ id: peer, host: hostOf(peer), port, clientPort })) };
    const tls = { key: this.#certificates.node(id, [hostOf(id)]), ca: this.#certificates.ca };
    return JSON.stringify({
      nodeId: id,
      dataDir: this.#dataOf(id),
      client: { address: addressOf(id), port: clientPort, reconfig: true },
      digest: { superPasswordFile: 'password' },
      ...(listed.length > 0 && { ...members, tls }),
    });
  }

  #zooCfg(id: number, listed: readonly number[]): string {
    mkdirSync(this.#dataOf(id), { recursive: true });
    if (listed.length > 0) writeFileSync(join(this.#dataOf(id), 'myid'), `${id}\n`);
    return [
      `dataDir=${this.#dataOf(id)}`,
      `clientPort=${this.#port}`,
      `clientPortAddress=${addressOf(id)}`,
      'admin.enableServer=false',
      'reconfigEnabled=true',
      'DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=',
      ...listed.map((peer) => `server.${peer}=${hostOf(peer)}:${this.#peerPort}:3888`),
    ].join('\n');
  }
}

/** Runs each `members add` that a message prints, as the super user. */
export async function followCommands(message: string): Promise<void> {
  const commands = new Set(message.match(/(?<="bellwether )members add [^"]+/g));
  expect(commands.size, message).toBeGreaterThan(0);
  for (const command of commands) {
    expect(await outcomeOf(...command.split(' '), ...SUPER), command).toMatchObject({
      code: 0,
      err: '',
    });
  }
}
