import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { ProgressStatus } from '@bellwether/raft';
import { afterEach, describe, expect, it } from 'vitest';
import type { AdminServer } from '../../src/node/admin/admin-server.ts';
import type { ZookeeperServer } from '../../src/zookeeper/zookeeper-server.ts';
import { TestServer } from '../server/support/test-server.ts';
import { COMPARED, type RecordedShapes, type Shape, shapeOf } from './fields.ts';

const RECORDED = fileURLToPath(new URL('testdata/zookeeper-3.9.3.json', import.meta.url));
const EPHEMERAL = 1;

const progress = (nodeId: number): ProgressStatus => ({
  nodeId,
  match: 3,
  next: 4,
  state: 'replicate',
  recentlyActive: true,
  isLearner: nodeId === 3,
});

/** Node 1 leads node 2, and node 3 is a learner. */
function lead(server: TestServer): void {
  server.consensus.raft = {
    membership: { voters: [1, 2], votersOutgoing: [], learners: [3] },
    progress: [1, 2, 3].map(progress),
  };
}

const member = (id: number) => ({
  id,
  role: id === 3 ? ('learner' as const) : ('voter' as const),
  host: `10.0.0.${id}`,
  port: 2888,
  clientPort: 2181,
});

/** Both shapes, without the differences that docs/migrating/compatibility.md lists. */
function comparable(command: string, ours: Shape, theirs: Shape): readonly [Shape, Shape] {
  switch (command) {
    case 'environment':
      // Bellwether has ZooKeeper's fields, plus some for Node.js.
      return [only(Object.keys(theirs), ours), theirs];
    case 'hash':
      // ZooKeeper has one only after 128 changes.
      return [{ ...(ours as object), digests: [] }, theirs];
    case 'initial_configuration':
      // ZooKeeper reports it only with reconfig enabled, or for a single server.
      return [Object.keys(ours), Object.keys(theirs)];
    case 'observers':
      return [ours, withoutTraffic(theirs)];
    default:
      return [ours, theirs];
  }
}

function only(names: readonly string[], shape: Shape): Shape {
  const fields = Object.entries(shape as Record<string, Shape>);
  return Object.fromEntries(fields.filter(([name]) => names.includes(name)));
}

function withoutTraffic(shape: Shape): Shape {
  const { observers, ...rest } = shape as { readonly [field: string]: readonly Shape[] };
  const kept = ['last_zxid', 'queued_packets', 'remote_socket_address', 'sid'];
  return { ...rest, observers: observers!.map((each) => only(kept, each)) };
}

describe("the admin server's replies have the fields of ZooKeeper 3.9.3", () => {
  const recorded = JSON.parse(readFileSync(RECORDED, 'utf8')) as RecordedShapes;
  let server: TestServer;
  let admin: AdminServer<ZookeeperServer>;
  afterEach(async () => {
    await admin.close();
    await server.stop();
  });

  it.each(['standalone', 'leader'] as const)('when it is %s', async (role) => {
    server = await TestServer.start(role === 'leader' ? { members: [1, 2, 3].map(member) } : {});
    if (role === 'leader') lead(server);
    const client = await server.client();
    await client.create('/e', 'x', EPHEMERAL);
    await client.getData('/e', true);
    await client.getChildren('/', true);
    const config = { address: '127.0.0.1', port: 0, commandPath: '/commands' };
    const settings = { ...config, changes: 'local' as const };
    admin = server.admin(settings);
    const { port } = await admin.listen();
    for (const command of COMPARED) {
      const response = await fetch(`http://127.0.0.1:${port}/commands/${command}`);
      const shape = shapeOf(await response.json());
      const [ours, theirs] = comparable(command, shape, recorded[role][command]!);
      expect([command, ours]).toEqual([command, theirs]);
    }
  });
});
