import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePorts, killNode, titled, whyNoPosix } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { scratchDirectory } from '../support/scratch.ts';
import { blockOf, ROOT } from './blocks.ts';
import { installBellwether } from './installation.ts';

const PAGE = 'docs/operating/app-production.md';
const WAIT = { timeout: 30_000 };

describe(PAGE, () => {
  it.for([
    ['compose.yaml', 'name: shop'],
    ['kubernetes.yaml', 'apiVersion:'],
  ] as const)('shows the whole of %s', ([name, begin]) => {
    const file = readFileSync(join(ROOT, 'deploy/application/disks', name), 'utf8');
    expect(blockOf(PAGE, begin)).toBe(file.replace(/^(?:#.*\n)+/, ''));
  });

  const missing = whyNoPosix('SIGTERM that a process can handle');
  const title = 'has a program that serves, passes its probes, writes a backup and stops';
  it.skipIf(missing)(titled(title, missing), { timeout: 90_000 }, async () => {
    const [port] = await findFreePorts(1);
    const cwd = scratchDirectory({
      'package.json': '{ "type": "module" }',
      'app.js': blockOf(PAGE, '// app.js').replace('Number(PORT)', `${port}, '127.0.0.1'`),
    });
    installBellwether(cwd);
    const env = { ...process.env, BELLWETHER_DATA_DIR: 'state' };
    const child = spawn(process.execPath, ['app.js'], { cwd, env, stdio: 'ignore' });
    onTestFinished(() => killNode(child));
    const get = (path: string): Promise<Response> => fetch(`http://127.0.0.1:${port}${path}`);

    for (const probe of ['live', 'serving', 'ready', 'metrics']) {
      await expect.poll(async () => (await get(`/ops/${probe}`)).status, WAIT).toBe(200);
    }
    expect(await (await get('/')).text()).toBe('visit 1\n');
    await expect
      .poll(() => readdirSync(join(cwd, 'backups')), WAIT)
      .toContainEqual(expect.stringMatching(/\.backup$/));
    child.kill('SIGTERM');
    expect(await once(child, 'exit')).toEqual([0, null]);
  });
});
