import { chownSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  BUILT_COMMAND,
  findFreePortBlock,
  findInstalledPackage,
  isInstalled,
  unprivileged,
  UNPRIVILEGED_ID,
  ServerProcess,
  titled,
  whyNoPosix,
} from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
import type { JoinOptions } from '../../../src/app/options.ts';
import { scratchDirectory } from '../../support/scratch.ts';
import { countOnEach, PROGRAM, SECRET, startProgram, type Program } from '../placement/program.ts';

const noPosix = whyNoPosix('home directories');
const installed = findInstalledPackage();
const noOtherUser =
  process.geteuid?.() === 0 && installed && isInstalled('setpriv')
    ? undefined
    : 'needs root, setpriv and the installed package';

/** Uses the installed package, because another user may be unable to read the checkout. */
const countOnce = (command: string): string => `
  import { createRequire } from 'node:module';
  const { joinCluster } = createRequire(${JSON.stringify(command)})('bellwether');
  const app = await joinCluster({ name: 'shop', dataDir: ':memory:' });
  console.log('counted', await app.counter('calls').add());
  await app.close();`;

async function machine() {
  const home = scratchDirectory();
  const port = await findFreePortBlock(64);
  const newFolder = () =>
    scratchDirectory({ 'main.mjs': `process.chdir(import.meta.dirname);${PROGRAM}` });
  const variables = { HOME: home, BELLWETHER_DISCOVERY: 'local', BELLWETHER_PORT: String(port) };
  const start = async (folder: string, options: JoinOptions = {}): Promise<Program> => {
    const program = startProgram([process.execPath, join(folder, 'main.mjs')], variables);
    await program.ask('join', options);
    return program;
  };
  return { home, variables, start, shop: newFolder(), blog: newFolder() };
}

describe.skipIf(noPosix)(titled("with discovery 'local'", noPosix), { timeout: 60_000 }, () => {
  it('replicas that start together share one new secret, which commands find too', async () => {
    const { start, shop, home, variables } = await machine();
    const all = await Promise.all([start(shop), start(shop), start(shop)]);
    expect(await countOnEach(all)).toEqual([1, 2, 3]);
    expect(readdirSync(join(home, '.local/state/bellwether-local'))).toEqual(['secret.json']);
    const health = async (more = {}): Promise<string> => {
      const command = new ServerProcess([process.execPath, BUILT_COMMAND, 'health'], {
        ...variables,
        ...more,
      });
      await command.waitForEnd();
      return command.output;
    };
    expect(await health()).toContain('leads application "app"');
    expect(await health({ HOME: scratchDirectory() })).toContain('wrong secret');
  });

  it('the name decides which processes are one application, wherever they run', async () => {
    const { start, shop, blog } = await machine();
    const all = await Promise.all([
      start(shop, { name: 'shop' }),
      start(blog, { name: 'shop' }),
      start(shop, { name: 'blog' }),
    ]);
    expect(await countOnEach(all)).toEqual([1, 2, 1]);
  });

  it('a second application without a name, or with another secret, does not start', async () => {
    const { start, shop, blog } = await machine();
    const first = await start(shop);
    await expect(start(blog)).rejects.toThrow('Give each application its own name');
    await expect(start(shop, { secret: SECRET })).rejects.toMatchObject({ code: 'WRONG_SECRET' });
    expect(await countOnEach([first, await start(blog, { name: 'app' })])).toEqual([1, 2]);
  });

  it.skipIf(noOtherUser)(titled("another user's replica does not join", noOtherUser), async () => {
    const { start, shop, variables } = await machine();
    const production = await start(shop, { name: 'shop' });
    expect(await production.ask('count')).toBe(1);
    const HOME = scratchDirectory({ 'main.mjs': countOnce(installed!.program) });
    for (const path of [HOME, join(HOME, 'main.mjs')])
      chownSync(path, UNPRIVILEGED_ID, UNPRIVILEGED_ID);
    const command = unprivileged([installed!.node, join(HOME, 'main.mjs')]);
    const other = new ServerProcess(command, { ...variables, HOME });
    await other.waitForEnd();
    expect(other.output).toMatch(/belongs to user 0[^]*counted 1/);
    expect(await production.ask('count')).toBe(2);
  });
});
