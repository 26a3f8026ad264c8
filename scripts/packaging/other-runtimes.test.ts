import { readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePortBlock, ServerProcess } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { output } from './manifests.ts';
import { EmptyProject } from './project.ts';

const SERVER = `
import { joinCluster } from 'bellwether';

await joinCluster({ name: 'server', clientPort: Number(process.argv[2]) });
console.log('serving');
`;
const OFFLINE = { DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1' };

const project = new EmptyProject();
const runtimes = new EmptyProject();
let server: ServerProcess | undefined;
let port: number;

beforeAll(async () => {
  await Promise.all([project.copyInstalled('bellwether'), runtimes.install('bun', 'deno')]);
  project.linkPeers();
  project.write('uses.mjs', readFileSync(new URL('runtime-uses.mjs', import.meta.url), 'utf8'));
  project.write('server.mjs', SERVER);
  port = await findFreePortBlock(8);
  server = new ServerProcess([process.execPath, join(project.directory, 'server.mjs'), `${port}`]);
  await server.waitForOutput(/serving/);
}, 360_000);

afterAll(async () => {
  await server?.end('SIGKILL');
  for (const each of [project, runtimes]) each.remove();
});

describe.each([
  ['Bun', 'bun', []],
  ['Deno', 'deno', ['run', '--allow-all']],
])('on %s', (name, command, flags) => {
  const program = join(runtimes.directory, 'node_modules', '.bin', command);
  /** Resolves with all that it prints, so that a logged error counts too. */
  const run = (...args: readonly string[]): Promise<string> =>
    output(
      'sh',
      ['-c', '"$@" 2>&1 || echo failed', 'sh', program, ...flags, ...args],
      project.directory,
      OFFLINE,
    );

  it.each(['imports', 'client', 'servers', 'alone', 'signal'])(
    'the use "%s" works',
    async (use) => {
      expect(await run('uses.mjs', use, `${port}`)).toBe('42\n');
    },
  );

  it.each(['replicas', 'script', 'cluster', 'sqlite', 'testing'])(
    'the use "%s" asks for Node.js',
    async (use) => {
      const refusal = new RegExp(`^BAD_OPTIONS: .* needs Node.js, but this is ${name} .*\\n$`);
      expect(await run('uses.mjs', use, `${port}`)).toMatch(refusal);
    },
  );

  it('the command asks for Node.js', async () => {
    expect(await run(realpathSync(project.command), '--version')).toContain(
      `Node.js is needed, this is ${name}`,
    );
  });
});
