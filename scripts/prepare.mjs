// Prepares a checkout: installs the dependencies if the lock file has changed, then builds what is
// out of date. Plain JavaScript, because a fresh machine has no compiler yet.
import { execFileSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { updateBundle } from './build/index.mjs';
import { install } from './install.mjs';
import { buildPages } from './pages.mjs';

const NODE_MIN = 26;
const root = dirname(dirname(fileURLToPath(import.meta.url)));

function checkNode() {
  if (Number.parseInt(process.versions.node, 10) >= NODE_MIN) return;
  console.error(`bellwether: Node.js ${NODE_MIN} or newer is needed, this is ${process.version}`);
  process.exit(1);
}

function build() {
  const tsc = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
  execFileSync(process.execPath, [tsc, '-b'], { cwd: root, stdio: ['ignore', 2, 2] });
}

checkNode();
try {
  install(root);
  if (!process.argv.includes('--install-only')) {
    build();
    buildPages();
  }
  // Tests start hundreds of servers, so they use the bundle (BUILT_COMMAND in packages/testbed).
  if (process.argv.includes('--one-piece')) await updateBundle();
} catch (error) {
  console.error(`bellwether: preparing failed: ${error.message}`);
  process.exit(1);
}
