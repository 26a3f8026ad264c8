// Prepares a package for packing: installs the tools if they are missing, builds, removes the
// output of deleted sources, adds the license, links the bundled dependencies, and makes the
// published build (build/index.mjs).
//
// Run by `npm pack` and `npm publish`, and by `npm install`: to install a git URL, npm clones the
// repository, runs `npm install` there, and packs the result. The script is "postprepare" in
// package.json, because npm warns about packages that have a "prepare". Plain JavaScript, as
// prepare.mjs.
import { execFileSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { updatePackages } from './build/index.mjs';
import { HOME, manifestOf, PACKAGES, ROOT } from './build/layout.mjs';
import { writeManual } from './build/manual.mjs';
import { install } from './install.mjs';
import { buildPages } from './pages.mjs';

const tsc = join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc');

/** In a checkout, `npm ci` should only install. Without the tools, nothing can be built. */
function onlyInstalls() {
  const { npm_lifecycle_event: event, npm_command: command } = process.env;
  return event === 'postprepare' && (command === 'ci' || !existsSync(tsc));
}

function build() {
  execFileSync(process.execPath, [tsc, '-b'], { cwd: ROOT, stdio: ['ignore', 2, 2] });
}

/** `x.js`, `x.js.map`, `x.d.ts` and `x.d.ts.map` come from `x.ts` or `x.tsx`. */
function removeOrphans(directory) {
  const dist = join(directory, 'dist');
  for (const entry of readdirSync(dist, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    const source = relative(dist, path).replace(/(\.d\.ts|\.js)(\.map)?$/, '.ts');
    if (!entry.isFile() || entry.name === '.tsbuildinfo') continue;
    const from = join(directory, 'src', source);
    if (existsSync(from) || existsSync(`${from}x`)) continue;
    console.error(`bellwether: ${path} has no source: removed`);
    rmSync(path);
  }
}

/**
 * npm bundles the package's own node_modules, and follows links there. Links, unlike copies, cannot
 * be loaded by mistake as a second instance. Other packages' links would be followed too, so they
 * are removed.
 */
function linkBundled(directory) {
  const modules = join(directory, 'node_modules');
  const { dependencies = {}, bundleDependencies: bundled = [] } = manifestOf(directory);
  const names = bundled === true ? Object.keys(dependencies) : bundled;
  for (const name of names) {
    const link = join(modules, name);
    // A real directory is npm's own: a version that differs from the root's.
    if (lstatSync(link, { throwIfNoEntry: false })?.isDirectory()) continue;
    rmSync(link, { force: true });
    if (directory !== process.cwd()) continue;
    mkdirSync(dirname(link), { recursive: true });
    const target = realpathSync(join(ROOT, 'node_modules', name));
    symlinkSync(relative(dirname(link), target), link, 'junction');
  }
}

/** The package that is being packed, and those of ours that it may bundle. */
function packedDirectories() {
  const home = process.cwd() === ROOT ? HOME : process.cwd();
  const ours = Object.keys(manifestOf(home).dependencies ?? {}).filter((name) =>
    name.startsWith('@bellwether/'),
  );
  return [home, ...ours.map((name) => join(PACKAGES, basename(name)))];
}

/** npm lists the git URLs that it is preparing, each in a temporary clone, in this variable. */
const isTemporaryClone = () =>
  process.env._PACOTE_NO_PREPARE_ !== undefined && basename(ROOT).startsWith('git-clone');

if (onlyInstalls()) process.exit();
try {
  if (!existsSync(tsc)) install(ROOT);
  build();
} catch (error) {
  // The tool that failed has printed the details.
  console.error(`bellwether: cannot pack: ${error.message}`);
  process.exit(1);
}
const packed = packedDirectories();
for (const directory of packed) {
  removeOrphans(directory);
  copyFileSync(join(ROOT, 'LICENSE'), join(directory, 'LICENSE'));
}
for (const name of readdirSync(PACKAGES)) linkBundled(join(PACKAGES, name));
if (packed.includes(HOME)) buildPages();
await updatePackages(packed);
// The root's manual is the original, so it is rewritten only in a clone that npm discards.
if (process.cwd() === HOME || isTemporaryClone()) writeManual(process.cwd());
