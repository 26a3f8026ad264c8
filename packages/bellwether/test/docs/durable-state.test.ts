import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { blockOf } from './blocks.ts';
import { installBellwether } from './installation.ts';

const PAGE = 'docs/guides/durable-state.md';
const EVENT = '{"type":"signup","user":"ada"}\n';
const RECOVER = `
import { recoverCluster } from 'bellwether';
import { Events } from './events.js';
await recoverCluster({ from: ['data'], inPlace: true, stateMachine: new Events() });
`;

it(`the state machine of ${PAGE} restarts, snapshots and restores`, async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'bellwether-durable-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  installBellwether(cwd);
  writeFileSync(join(cwd, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(cwd, 'recover.js'), RECOVER);
  for (const name of ['events.js', 'signup.js']) {
    writeFileSync(join(cwd, name), blockOf(PAGE, `// ${name}`));
  }
  const run = (name: string) => promisify(execFile)(process.execPath, [name], { cwd });
  for (const name of ['signup.js', 'signup.js', 'recover.js']) await run(name);
  const stdout = `${3 * EVENT.length} bytes of events\n`;
  expect(await run('signup.js')).toEqual({ stdout, stderr: '' });
  const events = join(cwd, 'data', 'durable-state', 'default', 'events');
  expect(readFileSync(events, 'utf8')).toBe(EVENT.repeat(3));
});
