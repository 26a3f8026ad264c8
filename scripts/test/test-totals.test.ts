import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

const FAILING_HOOK = `
describe('a suite', () => {
  beforeAll(() => {
    throw new Error('the cause of the failure');
  });
  it('is skipped', () => {});
});
it('passes', () => {});
`;

it("CI's summary shows the error of a hook inside a suite", () => {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-totals-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const node = (script: string, ...args: readonly string[]) =>
    spawnSync(process.execPath, [join(ROOT, script), ...args], {
      cwd: directory,
      encoding: 'utf8',
    });
  writeFileSync(join(directory, 'hook.test.mjs'), FAILING_HOOK);

  const reporter = `--reporter=${join(ROOT, 'scripts', 'json-reporter.mjs')}`;
  const options = ['--globals', reporter, '--outputFile.json=report.json'];
  node('node_modules/vitest/vitest.mjs', 'run', ...options);
  const { stdout, status } = node('scripts/test-totals.mjs', 'report.json');

  expect(stdout.split('\n')).toEqual([
    'FAILED hook.test.mjs',
    '  the cause of the failure',
    '1 passed, 1 failed, 1 skipped',
    '',
  ]);
  expect(status).toBe(1);
});
