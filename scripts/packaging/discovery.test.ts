import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePortBlock, NameServer, ServerProcess } from '@bellwether/testbed';
import { afterAll, beforeAll, it } from 'vitest';
import { EmptyProject } from './project.ts';

const project = new EmptyProject();

beforeAll(async () => {
  project.copyInstalled('bellwether');
  project.linkPeers(['better-sqlite3']);
  await project.npx('bellwether', 'certificates', '--out', 'keys', '--node', 'app.test');
  project.write('node.js', readFileSync(new URL('discovered-node.mjs', import.meta.url), 'utf8'));
});

afterAll(() => project.remove());

async function add(replica: ServerProcess, amount: number): Promise<number> {
  replica.writeLine(String(amount));
  const [, sum] = await replica.waitForOutput(new RegExp(`added ${amount}: (\\d+)\\n`));
  return Number(sum);
}

// Only Linux has more than one loopback address by default.
it.runIf(process.platform === 'linux').concurrent.for(['app', 'group', 'sqlite', 'sqlite-group'])(
  'replicas behind a DNS name, with certificates and disks, survive a crash of all (%s)',
  async (kind, { expect, onTestFinished }) => {
    const names = await NameServer.start();
    onTestFinished(() => names.close());
    const port = await findFreePortBlock(2);
    async function startAt(hosts: readonly string[]): Promise<readonly ServerProcess[]> {
      names.addresses.set('app.test', [...hosts]);
      const replicas = hosts.map((host, at) => {
        const dataDir = join(project.directory, `${kind}-${at}`);
        const options = { kind, discovery: 'app.test', expectedReplicas: 3, host, port, dataDir };
        const program = join(project.directory, 'node.js');
        const replica = new ServerProcess([process.execPath, program, JSON.stringify(options)], {
          BELLWETHER_DNS: names.place,
        });
        onTestFinished(() => replica.end('SIGKILL'));
        return replica;
      });
      await Promise.all(replicas.map((replica) => replica.waitForOutput(/joined/)));
      return replicas;
    }

    const first = await startAt(['127.0.0.2', '127.0.0.3', '127.0.0.4']);
    expect([await add(first[0]!, 1), await add(first[2]!, 2)]).toEqual([1, 3]);
    await Promise.all(first.map((replica) => replica.end('SIGKILL')));

    const second = await startAt(['127.0.0.5', '127.0.0.6', '127.0.0.7']);
    expect(await add(second[1]!, 4)).toBe(7);
  },
);
