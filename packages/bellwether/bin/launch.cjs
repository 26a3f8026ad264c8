// The launcher of the commands. npm links them before anything is built, so these files are
// tracked. They use only old syntax, so that an outdated Node.js prints a message instead of a
// syntax error.
'use strict';

const { existsSync } = require('fs');
const path = require('path');
const { pathToFileURL } = require('url');

/**
 * Runs a package's program, or reports why it cannot run.
 *
 * @param name of the command
 * @param home the package's directory
 */
module.exports = function launch(name, home) {
  const program = programOf(home);
  const obstacle = nodeObstacle() || buildObstacle(program, home);
  if (obstacle === undefined) {
    void import(pathToFileURL(program).href);
    return;
  }
  process.stderr.write(`${name}: ${obstacle}\n`);
  process.exitCode = 1;
};

/** An installed package runs its bundle (scripts/build); a checkout runs the latest build. */
function programOf(home) {
  const bundle = path.join(home, 'bundle', 'cli.js');
  const isCheckout = existsSync(path.join(home, 'dist', '.tsbuildinfo'));
  return existsSync(bundle) && !isCheckout ? bundle : path.join(home, 'dist', 'cli.js');
}

/**
 * Refuses only versions that cannot run the program. `engines` asks for more, but services of
 * earlier releases run on these, and an upgrade must not stop them.
 */
function nodeObstacle() {
  const other = process.versions.bun ? 'Bun' : process.versions.deno && 'Deno';
  if (other) return `Node.js is needed, this is ${other}: run the command with npx`;
  const [major, minor] = process.versions.node.split('.').map(Number);
  if (major > 22 || (major === 22 && minor >= 12) || (major === 20 && minor >= 19))
    return undefined;
  return `Node.js 26 or newer is needed, this is ${process.version}`;
}

function buildObstacle(program, home) {
  if (existsSync(program)) return undefined;
  return `nothing is built yet: run "npm run build" in ${path.join(home, '..', '..')}`;
}
