// What the commands begin with. npm links them before anything is built, so their files are tracked; and
// these are written in what every Node.js can read, so that an old one gets a sentence and no syntax error.
'use strict';

const { existsSync } = require('fs');
const path = require('path');
const { pathToFileURL } = require('url');

/**
 * Runs the program of a package, or says what is missing for that.
 *
 * @param name of the command
 * @param home the package's directory
 */
module.exports = function launch(name, home) {
  const program = programOf(home);
  const obstacle = nodeObstacle(home) || buildObstacle(program, home);
  if (obstacle === undefined) {
    void import(pathToFileURL(program).href);
    return;
  }
  process.stderr.write(`${name}: ${obstacle}\n`);
  process.exitCode = 1;
};

/** One piece for those who install it (scripts/bundle.mjs); a checkout runs what was compiled last. */
function programOf(home) {
  const bundle = path.join(home, 'bundle', 'cli.js');
  const isCheckout = existsSync(path.join(home, 'dist', '.tsbuildinfo'));
  return existsSync(bundle) && !isCheckout ? bundle : path.join(home, 'dist', 'cli.js');
}

/** Reads ranges such as `^20.19 || >=22.12`. */
function nodeObstacle(home) {
  const { engines } = require(path.join(home, 'package.json'));
  const [major, minor] = process.versions.node.split('.').map(Number);
  const ranges = engines.node.split('||').map((range) => {
    const [, sign, majorMin, minorMin] = /(\^|>=)(\d+)\.(\d+)/.exec(range);
    const isOpen = sign === '>=';
    return {
      fits: major === +majorMin ? minor >= +minorMin : isOpen && major > +majorMin,
      text: `${majorMin}.${minorMin} or ${isOpen ? 'newer' : `a later ${majorMin}.x`}`,
    };
  });
  if (ranges.some(({ fits }) => fits)) return undefined;
  const needed = ranges.map(({ text }) => text).join(', or ');
  return `Node.js ${needed} is needed, this is ${process.version}`;
}

function buildObstacle(program, home) {
  if (existsSync(program)) return undefined;
  return `nothing is built yet: run "npm run build" in ${path.join(home, '..', '..')}`;
}
