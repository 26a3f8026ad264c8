// `npm test`. It needs no compiler: where this Node.js has no SQLite driver, the tests of SQLite run
// on a newer Node.js from npm, which has one built in.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { findSuites } from './suites.ts';

const ROOT = join(import.meta.dirname, '..', '..');
const NODE_WITH_SQLITE = 'node@22.24.0';

const args = process.argv.slice(2);

function runSuite(node: string, suite: string): void {
  const command = ['node_modules/vitest/vitest.mjs', 'run', '--mode', suite, ...args];
  if (spawnSync(node, command, { cwd: ROOT, stdio: 'inherit' }).status !== 0) process.exitCode = 1;
}

function findSqliteDriver(): boolean {
  const command = ['scripts/sqlite-driver.mjs', '--no-compile'];
  return spawnSync(process.execPath, command, { cwd: ROOT, stdio: 'inherit' }).status === 0;
}

function fetchNode(): string | undefined {
  const command = `npm exec --yes --package=${NODE_WITH_SQLITE} -- node -p process.execPath`;
  const { status, stdout } = spawnSync(command, { shell: true, encoding: 'utf8', timeout: 90_000 });
  const node = stdout.trim();
  return status === 0 && node !== process.execPath ? node : undefined;
}

function runWithoutDriver(): void {
  const why = `Node.js ${process.version} has no SQLite, and better-sqlite3 cannot be downloaded`;
  const node = fetchNode();
  if (node === undefined) {
    console.log(`skipped the tests of SQLite: ${why}; node scripts/sqlite-driver.mjs compiles it`);
    if (process.env['CI']) process.exitCode = 1;
  } else if (args.length > 0) {
    // A filter or a report file cannot be divided between two runs.
    console.log(`${why}: the tests run on ${NODE_WITH_SQLITE}`);
    return runSuite(node, 'quick');
  } else {
    console.log(`${why}: the tests of SQLite run first, on ${NODE_WITH_SQLITE}`);
    runSuite(node, 'quick-sqlite');
  }
  const hasFailed = process.exitCode === 1;
  runSuite(process.execPath, 'quick-without-sqlite');
  if (hasFailed) console.log('the tests of SQLite did not pass: see above');
}

const suites = findSuites(ROOT);
for (const name of ['integration', 'long']) {
  const count = suites.get(name)?.length;
  console.log(`skipped ${count} files that are too slow for npm test: npm run proof -- ${name}`);
}
if (findSqliteDriver()) runSuite(process.execPath, 'quick');
else runWithoutDriver();
