// Gives a checkout an SQLite driver where Node.js has none: `node scripts/sqlite-driver.mjs`, with
// `--optimized` for benchmarks. With `--no-compile` it exits with 1 rather than compile one. Plain
// JavaScript, as prepare.mjs.
//
// better-sqlite3 is a project of its own in sqlite-driver/, linked into node_modules. As a
// devDependency it would be compiled whenever a user installs Bellwether from git, and again after
// every `npm ci`.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { install } from './install.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const project = join(root, 'scripts', 'sqlite-driver');
const driver = join(project, 'node_modules', 'better-sqlite3');
/** Says how the binding was built. A new installation removes it. */
const stamp = join(driver, '.bellwether-build');

const COMPILER_FLAGS = {
  quick: { CFLAGS: '-O0', CXXFLAGS: '-O0' },
  optimized: {},
};

function hasBuiltInDriver() {
  const probe = "require('node:sqlite').StatementSync.prototype.setReturnArrays.name";
  return spawnSync(process.execPath, ['-e', probe], { stdio: 'ignore' }).status === 0;
}

const stampOf = (build) => `${build} ${process.platform} ${process.arch} ${process.version}`;

function isBuilt(build) {
  const found = existsSync(stamp) ? readFileSync(stamp, 'utf8') : '';
  return found === stampOf(build) || found === stampOf('optimized');
}

function download() {
  const program = join(project, 'node_modules', 'prebuild-install', 'bin.js');
  const options = { cwd: driver, stdio: 'ignore', timeout: 30_000 };
  return spawnSync(process.execPath, [program], options).status === 0;
}

function compile(build) {
  const time = build === 'quick' ? 'about a minute' : 'about three minutes';
  console.error(`bellwether: no prebuilt better-sqlite3 is reachable: compiling it (${time})`);
  const env = { ...process.env, ...COMPILER_FLAGS[build], JOBS: 'max' };
  const options = {
    cwd: driver,
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
    shell: process.platform === 'win32',
  };
  const { status, stderr } = spawnSync('npm', ['run', 'build-release'], options);
  if (status === 0) return;
  console.error(String(stderr));
  throw new Error(
    'cannot compile better-sqlite3: install python3, make and a C++ compiler, ' +
      'or use Node.js 22.16 or newer',
  );
}

/**
 * Downloads or compiles the binding, unless that is done or not needed. It does not use the root's
 * node_modules, so it can run during `npm ci`.
 *
 * @param build 'quick' compiles fastest; 'optimized' runs fastest
 * @returns whether this Node.js needs better-sqlite3
 */
function buildSqliteDriver(build) {
  if (hasBuiltInDriver()) return false;
  install(project);
  if (isBuilt(build)) return true;
  rmSync(stamp, { force: true });
  const isPrebuilt = download();
  if (!isPrebuilt && process.argv.includes('--no-compile')) process.exit(1);
  if (!isPrebuilt) compile(build);
  writeFileSync(stamp, stampOf(isPrebuilt ? 'optimized' : build));
  return true;
}

/** Builds the driver, and makes the checkout's packages resolve it. */
function provideSqliteDriver(build) {
  if (!buildSqliteDriver(build)) return;
  const link = join(root, 'node_modules', 'better-sqlite3');
  mkdirSync(dirname(link), { recursive: true });
  rmSync(link, { force: true, recursive: true });
  symlinkSync(relative(dirname(link), driver), link, 'junction');
}

const build = process.argv.includes('--optimized') ? 'optimized' : 'quick';
if (process.argv.includes('--no-link')) buildSqliteDriver(build);
else provideSqliteDriver(build);
