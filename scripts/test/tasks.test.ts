import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { chooseTask } from '../tasks.mjs';

const RUNNER = fileURLToPath(new URL('../run.mjs', import.meta.url));
const run = (...args: string[]) =>
  spawnSync(process.execPath, [RUNNER, ...args], { encoding: 'utf8' });

describe('the task runner', () => {
  it('passes on the arguments that follow the name', () => {
    expect(chooseTask('bench', ['locks', '--rounds', '3'])).toMatchObject({
      name: 'locks',
      args: ['--rounds', '3'],
    });
  });

  it('runs the default task when only options are given', () => {
    expect(chooseTask('simulate', ['--seed', '7'])).toMatchObject({
      name: 'cluster',
      args: ['--seed', '7'],
    });
  });

  it('lists the choices for --help', () => {
    const { status, stdout } = run('proof', '--help');
    expect(status).toBe(0);
    expect(stdout).toMatch(/^ {2}chaos +real nodes/m);
  });

  it.each([[['bench', 'toString']], [['proof']]])('fails with the choices for %j', (args) => {
    const { status, stderr } = run(...args);
    expect(status).toBe(2);
    expect(stderr).toContain(`usage: npm run ${args[0]} -- `);
  });
});
