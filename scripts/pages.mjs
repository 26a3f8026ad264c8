// Builds the pages that a node serves, if any source is newer than the output. Plain JavaScript, as
// prepare.mjs.
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const built = join(root, 'packages', 'bellwether', 'pages', 'index.html');
const SOURCES = [
  'packages/dashboard',
  'packages/basics/src',
  'packages/raft/src',
  'packages/cluster/src',
  'packages/simulator/src',
];
const SKIPPED = new Set(['dist', 'node_modules', 'test']);

/** Includes the directories' own times, which change when a file is added or removed. */
function newestMs(path) {
  const { mtimeMs } = statSync(path);
  const entries = readdirSync(path, { withFileTypes: true });
  const times = entries
    .filter(({ name }) => !SKIPPED.has(name))
    .map((entry) => {
      const below = join(path, entry.name);
      return entry.isDirectory() ? newestMs(below) : statSync(below).mtimeMs;
    });
  return Math.max(mtimeMs, ...times);
}

/** The packages must already be compiled. */
export function buildPages() {
  const sourceMs = Math.max(...SOURCES.map((source) => newestMs(join(root, source))));
  if (existsSync(built) && statSync(built).mtimeMs > sourceMs) return;
  console.error("bellwether: building the dashboard's pages");
  const vite = join(root, 'node_modules', 'vite', 'bin', 'vite.js');
  execFileSync(process.execPath, [vite, 'build', '--logLevel', 'warn'], {
    cwd: join(root, 'packages', 'dashboard'),
    stdio: ['ignore', 2, 2],
    // Tests also run this, with NODE_ENV=test.
    env: { ...process.env, NODE_ENV: 'production' },
  });
}

if (process.argv[1] === fileURLToPath(import.meta.url)) buildPages();
