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

const SKIPPING = `
describe.skip('a suite (skipped: no java (any version))', () => {
  it('one', () => {});
  it('two', () => {});
});
it('three', ({ skip }) => skip('it needs root'));
`;

it("the summaries show the reasons for skipped tests, and the error of a suite's hook", () => {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-totals-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const node = (script: string, ...args: readonly string[]) =>
    spawnSync(process.execPath, [join(ROOT, script), ...args], {
      cwd: directory,
      encoding: 'utf8',
    });
  writeFileSync(join(directory, 'hook.test.mjs'), FAILING_HOOK);
  writeFileSync(join(directory, 'skips.test.mjs'), SKIPPING);

  const reporters = ['json-reporter.mjs', 'test/reporter.ts'].map(
    (file) => `--reporter=${join(ROOT, 'scripts', file)}`,
  );
  const options = ['--globals', ...reporters, '--outputFile.json=report.json'];
  const run = node('node_modules/vitest/vitest.mjs', 'run', ...options);
  expect(run.stdout.match(/^skipped .*/gm)?.sort()).toEqual([
    'skipped 1 in hook.test.mjs: after a failure',
    'skipped 1 in skips.test.mjs: it needs root',
    'skipped 2 in skips.test.mjs: no java (any version)',
  ]);
  writeFileSync(join(directory, 'a.cause'), 'passed\n');
  writeFileSync(join(directory, 'b.cause'), 'timed out\n');
  const { stdout, status } = node('scripts/test-totals.mjs', 'report.json', 'a.cause', 'b.cause');

  expect(stdout.split('\n')).toEqual([
    'FAILED hook.test.mjs',
    '  the cause of the failure',
    'FAILED b',
    '  timed out',
    '2 passed, 2 failed, 4 skipped',
    '',
  ]);
  expect(status).toBe(1);
});
