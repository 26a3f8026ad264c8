import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  Deployment,
  poll,
  removeDirectory,
  runLater,
  ServerSet,
  type TreeDigest,
} from '@bellwether/testbed';
import { configureNodes, environmentOf, GROUP, type TestClusterOptions } from './cluster-config.ts';
import { SERVER } from './server-command.ts';
import { THIS_MACHINE, type TestNode } from './test-node.ts';

const LEADER_DEADLINE_MS = 30_000;
const SAME_TREE_DEADLINE_MS = 30_000;

export type { TestClusterOptions };

/**
 * A real cluster: one process per node, started as operators start it, on free ports, with its data in
 * a temporary directory, in testbed's production-like environment. Use `withCluster`, which cleans up.
 */
export class TestCluster extends ServerSet<TestNode> {
  readonly nodes = this.servers;
  readonly deployment: Deployment;

  private constructor(nodes: readonly TestNode[], deployment: Deployment, directory: string) {
    super(nodes, () => {
      deployment.destroy();
      removeDirectory(directory);
    });
    this.deployment = deployment;
  }

  /** Resolves once one node leads and all others follow. */
  static async start(options: TestClusterOptions = {}): Promise<TestCluster> {
    const directory = mkdtempSync(join(tmpdir(), 'bellwether-test-'));
    const { network } = options;
    const environment = environmentOf(options);
    const deployment = await Deployment.create({ directory, environment, network });
    const { nodes, groupPort } = await configureNodes(directory, deployment, options);
    for (const node of nodes) node.program = options.program;
    const cluster = new TestCluster(nodes, deployment, directory);
    return cluster.bootstrap(async () => {
      if (deployment.environment.group) await cluster.#addGroup(groupPort);
    });
  }

  /**
   * Starts every node that is not running, and resolves once all serve and these have caught up. A
   * node that is behind reports its role before it restores a snapshot, which disconnects clients.
   */
  override async startAll(): Promise<void> {
    const stopped = this.nodes.filter((node) => !node.isRunning);
    for (const node of stopped) node.start();
    const leader = await this.waitUntilServing();
    if (SERVER === 'zookeeper') return;
    const zxid = await poll('the leader reports its zxid', LEADER_DEADLINE_MS, () => leader.zxid());
    for (const node of stopped) {
      await poll(`node ${node.id} catches up`, SAME_TREE_DEADLINE_MS, async () =>
        ((await node.zxid()) ?? -1n) >= zxid ? true : undefined,
      );
    }
  }

  /**
   * Resolves with every node's digest once all have applied the same: rounds in which not all are
   * at the same zxid say nothing and are repeated. Nothing may be written meanwhile.
   */
  async digestsAtSameZxid(): Promise<readonly TreeDigest[]> {
    return poll('all nodes reach the same zxid', SAME_TREE_DEADLINE_MS, async () => {
      const answers = await Promise.all(this.nodes.map((node) => node.treeDigest()));
      const digests = answers.map((digest, at) => {
        if (digest === undefined) throw new Error(`${this.nodes[at]!.name} reports no digest`);
        return digest;
      });
      const isSame = digests.every(({ zxid }) => zxid === digests[0]!.zxid);
      return isSame ? digests : undefined;
    });
  }

  /** Uses the admin API where this process can reach it, which saves starting the command. */
  async #addGroup(port: number): Promise<void> {
    const first = this.nodes[0]!;
    if (first.host === THIS_MACHINE.address) {
      const admin = first.addressAt((await first.view())!.admin!.port);
      const request = { method: 'POST', headers: { 'x-bellwether-change': 'yes' } };
      const reply = await fetch(
        `http://${admin}/commands/groups?add=${GROUP}&port=${port}`,
        request,
      );
      const text = await reply.text();
      if (!reply.ok) throw new Error(`${first.name} did not add group ${GROUP}: ${text}`);
    } else {
      const { deployment } = this;
      const args = ['groups', 'add', GROUP, `--port=${port}`, `--server=${first.address}`];
      const [program, ...rest] = deployment.commandOn(first.id, [
        ...deployment.bellwether,
        ...args,
      ]);
      await runLater(program, rest);
    }
    await Promise.all(this.nodes.map((node, at) => node.waitUntilServing(port + at)));
  }
}

/**
 * Runs `body` on a fresh cluster, which is gone afterwards. When `body` fails, the nodes' last
 * lines are printed beside its error.
 */
export async function withCluster(
  body: (cluster: TestCluster) => Promise<void>,
  options: TestClusterOptions = {},
): Promise<void> {
  const cluster = await TestCluster.start(options);
  try {
    await body(cluster);
  } catch (error) {
    console.error(cluster.logs());
    throw error;
  } finally {
    await cluster.destroy();
  }
}
