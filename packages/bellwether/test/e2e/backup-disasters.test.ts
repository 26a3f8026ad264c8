/* An operator with the TLS-only configuration of security.md, who pastes what the commands print. */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BUILT_COMMAND, findFreePorts } from '@bellwether/testbed';
import { expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { digestId } from '../../src/zookeeper/connections/digest-scheme.ts';
import { readBlocks } from '../docs/blocks.ts';
import { Runbook } from '../docs/runbook.ts';
import { ServerProcess } from '../interop/server-process.ts';
import { scratchDirectory } from '../support/scratch.ts';

const SOON = { timeout: 45_000, interval: 500 };
const SUPER_USER = 'root:secret';
const IDS = [0, 1, 2];
const BELLWETHER = [process.execPath, BUILT_COMMAND] as const;

async function writeConfigs(directory: string): Promise<void> {
  const ports = await findFreePorts(9);
  const block = readBlocks().find(
    ({ page, code }) => page.endsWith('operating/security.md') && code.includes('nodeId'),
  );
  const { tls, admin } = parse(block!.code);
  for (const id of IDS) {
    const config = {
      nodeId: id,
      dataDir: `data${id}`,
      peers: IDS.map((it) => ({
        id: it,
        host: 'localhost',
        port: ports[it],
        clientPort: ports[3 + it],
      })),
      tls: { ...tls, key: 'certs/node-localhost.pem', clients: { port: ports[3 + id] } },
      digest: { superUser: digestId(SUPER_USER, 'SHA1') },
      admin: admin && { port: ports[6 + id] },
      backups: { directory: 'my backups', everyMs: 1_000, keep: 2 },
    };
    writeFileSync(join(directory, `node ${id}.yaml`), stringify(config));
  }
}

test('backups outlast a lost group and the loss of all disks', { timeout: 180_000 }, async () => {
  const at = join.bind(undefined, scratchDirectory());
  const book = new Runbook(at(), BELLWETHER);
  const run = (words: string) => book.shell(`bellwether ${words} --config 'node 0.yaml' 2>&1`);
  const health = () => run('health').catch(String);
  const paste = (text: string, name: string, more = '') =>
    book.shell(new RegExp(`bellwether ${name} [^"\n]*`).exec(text)![0] + more, {
      BELLWETHER_AUTH: SUPER_USER,
    });
  const start = (id: number): ServerProcess => {
    const node = new ServerProcess([...BELLWETHER, 'serve', at(`node ${id}.yaml`)]);
    onTestFinished(() => node.end('SIGKILL'));
    return node;
  };
  await book.shell('bellwether certificates --out certs --node localhost');
  await writeConfigs(at());
  const nodes = IDS.map(start);
  await expect.poll(health, SOON).toMatch(/^healthy/);
  expect(await run('upgrade-check --wait 30000')).toContain('yes: node 0');
  await expect(run('members remove 4294967295')).rejects.toThrow('4294967294');
  for (const words of [
    'create /mark precious',
    'groups add near --nodes 0',
    'groups add far --nodes 2',
    'backup all --all',
    'backup tree',
  ])
    await run(words);
  const good = ['all', 'tree'].map((name) => readFileSync(at(name)));

  await run('delete /mark');
  const undo = await run('history /mark');
  await paste(undo, 'backup');
  await paste(undo, 'restore', ' --yes');

  await nodes[2]!.end('SIGKILL');
  const onStoppedNode = () => book.shell("bellwether health --config 'node 2.yaml'").catch(String);
  await expect.poll(onStoppedNode, SOON).toMatch(/default group is serving.*2 of 3 voters up/s);
  await expect.poll(health, SOON).toMatch(/group far cannot be backed up.*\.partial/);
  await expect(run('backup all --all')).rejects.toThrow(/all\.partial.*LACKS +group far.*near/s);
  await paste(await health(), 'groups remove');
  await expect.poll(health, SOON).not.toContain('scheduled backup');

  await Promise.all(nodes.map((node) => node.end('SIGKILL')));
  expect(await health()).toContain('down: no server answers');
  cpSync(at('data0', 'groups'), at('copy'), { recursive: true });
  for (const source of ['data0/groups', 'data0/groups --all', 'copy', 'copy --all']) {
    await expect(run(`backup wrong --from ${source}`)).rejects.toThrow(
      "not a node's data directory",
    );
  }
  for (const id of IDS) rmSync(at(`data${id}`), { recursive: true });
  const scheduled = readdirSync(at('my backups'));
  IDS.forEach(start);
  await expect.poll(health, SOON).toMatch(/3 of 3 voters up.*this cluster started empty/s);
  const reports = [await run('backup all --all'), await run('backup tree')];
  expect(reports.map((text) => readFileSync(/kept as (.*)/.exec(text)![1]!))).toEqual(good);
  expect(readdirSync(at('my backups'))).toEqual(scheduled);
  await paste(await health(), 'restore', ' --yes');
  expect(await run('get /mark')).toContain('precious');
  expect(await health()).not.toContain('this cluster started empty');
  await expect.poll(health, SOON).toMatch(/^healthy/);
});
