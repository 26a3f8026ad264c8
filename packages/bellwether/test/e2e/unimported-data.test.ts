import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePorts } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { TestNode } from '../interop/test-node.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { creation, emptySnapshot, EPOCH_1, LOG_HEADER, logged } from '../takeover/leader-bytes.ts';

it("reports ZooKeeper's data until it is imported or moved away", { timeout: 60_000 }, async () => {
  const [port = 0] = await findFreePorts(1);
  const home = scratchDirectory({});
  const old = join(home, 'version-2');
  mkdirSync(old);
  writeFileSync(join(old, 'snapshot.0'), emptySnapshot());
  const log = Buffer.concat([LOG_HEADER, logged(creation(EPOCH_1 + 1, '/old'))]);
  writeFileSync(join(old, 'log.100000001'), log);
  const file = join(home, 'zoo.cfg');
  writeFileSync(file, `dataDir=${home}\nclientPort=${port}\nadmin.enableServer=false\n`);
  const node = new TestNode(1, port, file);
  onTestFinished(() => node.kill());
  const health = async (): Promise<string> => {
    const { code, out } = await outcomeOf('health', `--server=${node.address}`);
    return `${code} ${out}`;
  };

  node.start();
  await node.waitUntilServing();
  expect(await health()).toMatch(/^1 [^]*ZooKeeper's data in \S+version-2, which was not imported/);
  renameSync(old, `${old}.old`);
  expect(await health()).not.toContain('not imported');
  renameSync(`${old}.old`, old);

  await node.stop();
  rmSync(join(home, 'bellwether'), { recursive: true });
  expect(await outcomeOf('import', home, '--to', join(home, 'bellwether'))).toMatchObject({
    code: 0,
  });
  node.start();
  await node.waitUntilServing();
  expect(await health()).not.toContain('not imported');
});
