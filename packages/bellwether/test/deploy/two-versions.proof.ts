import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BUILT_COMMAND, findFreePorts } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { StopVerdict } from '../../src/remote/cluster-check/stop-verdict.ts';
import { ROOT } from '../docs/blocks.ts';
import { type TestCluster, withCluster } from '../interop/cluster-fixture.ts';
import { poll } from '../interop/poll.ts';
import type { TestNode } from '../interop/test-node.ts';
import { Writers } from '../interop/writers.ts';
import { outcomeOf } from '../support/outcome.ts';
import { Witness } from './witness.ts';

const EARLIER = process.env['EARLIER'] || 'HEAD^';
const adminPorts = await findFreePorts(3);

/** Waits for a yes. */
async function upgradeCheck(
  { connectString }: TestCluster,
  { id }: TestNode,
): Promise<StopVerdict> {
  const args = [`--server=${connectString}`, `--node=${id}`, '--wait=60000', '--json'];
  const { code, out, err } = await outcomeOf('upgrade-check', ...args);
  expect(code, out + err).toBe(0);
  return JSON.parse(out) as StopVerdict;
}

async function leadAndDie(cluster: TestCluster, node: TestNode, writers: Writers): Promise<void> {
  await poll(`node ${node.id} leads`, 60_000, async () => {
    const leader = await cluster.waitForLeader();
    if (leader === node) return true;
    await outcomeOf(
      'transfer',
      `--admin=127.0.0.1:${adminPorts[leader.id - 1]}`,
      `--to=${node.id}`,
    );
    return undefined;
  });
  await writers.waitUntilEachWrites();
  await node.kill();
  await writers.waitUntilEachWrites(cluster.nodes.filter((one) => one !== node));
  await cluster.startAll();
}

describe(`this checkout beside ${EARLIER}`, () => {
  let directory: string;
  let earlier: string;
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'bellwether-earlier-'));
    const archive = join(directory, 'sources.tar');
    execFileSync('git', ['archive', `--output=${archive}`, EARLIER], { cwd: ROOT });
    execFileSync('tar', ['-xf', archive], { cwd: directory });
    execFileSync(process.execPath, ['scripts/prepare.mjs'], { cwd: directory });
    earlier = join(directory, 'packages/bellwether/dist/cli.js');
  });
  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  it('upgrades node by node, and each version leads the other and takes over from it', () =>
    withCluster(
      async (cluster) => {
        const witness = await Witness.start(cluster.connectString);
        const writers = await Writers.start(cluster);
        const { order } = await upgradeCheck(cluster, cluster.nodes[0]!);
        for (const id of order) {
          const node = cluster.nodes.find((one) => one.id === id)!;
          await upgradeCheck(cluster, node);
          await node.stop();
          node.program = BUILT_COMMAND;
          await cluster.startAll();
          await writers.waitUntilEachWrites();
          await witness.expectUnharmed(`node ${id} upgraded`);
          // If the leader is the only node of its version, its successor has the other version.
          const alone = cluster.nodes.find((one) =>
            cluster.nodes.every((other) => other === one || other.program !== one.program),
          );
          if (alone !== undefined) await leadAndDie(cluster, alone, writers);
        }
        await witness.stop();
        await writers.stop();
        await writers.expectNothingLost();
        process.stdout.write(`${writers.acknowledged} more writes, and equal trees\n`);
      },
      { program: earlier, configOf: (id) => [`admin.serverPort=${adminPorts[id - 1]}`] },
    ));
});
