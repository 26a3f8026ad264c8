// `npm test`: says which tests it leaves out, and runs the quick ones.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { findSuites } from './suites.ts';

const ROOT = join(import.meta.dirname, '..', '..');

const suites = findSuites(ROOT);
for (const name of ['integration', 'long']) {
  const count = suites.get(name)?.length;
  console.log(`skipped ${count} files that are too slow for npm test: npm run proof -- ${name}`);
}
const vitest = [
  'node_modules/vitest/vitest.mjs',
  'run',
  '--mode',
  'quick',
  ...process.argv.slice(2),
];
const { status } = spawnSync(process.execPath, vitest, { cwd: ROOT, stdio: 'inherit' });
if (status !== 0) process.exitCode = 1;
