import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { findFreePortBlock, titled } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { WHY_NO_RUN } from '../run/supervisors.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { blockOf } from './blocks.ts';
import { installBellwether } from './installation.ts';

const PAGE = 'docs/start/run.md';
const CLI = 'node_modules/bellwether/dist/cli.js';
const WAIT = { timeout: 30_000 };

it.skipIf(WHY_NO_RUN)(
  titled(`the note of ${PAGE} survives the active replica and its folder`, WHY_NO_RUN),
  { timeout: 90_000 },
  async () => {
    // Three ports for clients, one for the program, and three for each replica.
    const first = await findFreePortBlock(13);
    const withOurPorts = (code: string): string =>
      code.replaceAll(/\b(?:808\d|3000)\b/g, (shown) =>
        String(shown === '3000' ? first + 3 : first + Number(shown) - 8080),
      );
    const cwd = scratchDirectory({
      'package.json': '{ "type": "module" }',
      'server.js': withOurPorts(blockOf(PAGE, '// server.js')),
    });
    installBellwether(cwd);
    const shell = async (code: string): Promise<string> =>
      (await promisify(execFile)('sh', ['-ec', code], { cwd })).stdout;

    const args = withOurPorts(blockOf(PAGE, 'npx bellwether run')).trim().split(' ').slice(2);
    const env = { ...process.env, BELLWETHER_PORT: String(first + 4) };
    const local = spawn(process.execPath, [CLI, ...args], { cwd, env });
    const exited = once(local, 'exit');
    onTestFinished(async () => {
      local.kill('SIGTERM');
      await exited;
    });
    let log = '';
    local.stderr.setEncoding('utf8').on('data', (text: string) => (log += text));
    const activeReplicas = (): string[] => log.match(/\w(?=: the program is ready)/g) ?? [];
    await expect.poll(() => log.match(/this replica forwards to it/g), WAIT).toHaveLength(2);

    expect(await shell(withOurPorts(blockOf(PAGE, 'curl -d')))).toBe('buy milk\n'.repeat(2));

    const [active] = activeReplicas();
    const pid = new RegExp(`^${active} +(\\d+) `, 'm').exec(log)![1]!;
    await shell(blockOf(PAGE, 'kill -9').replace('4101', pid));
    const read = blockOf(PAGE, 'curl http').replace('8081', active === 'b' ? '8082' : '8081');
    expect(await shell(withOurPorts(read))).toBe('buy milk\n');
    await expect.poll(() => new Set(activeReplicas()).size, WAIT).toBe(2);

    local.kill('SIGINT');
    expect(await exited).toEqual([0, null]);
    expect(readFileSync(join(cwd, 'data/notes.txt'), 'utf8')).toBe('buy milk\n');
  },
);
