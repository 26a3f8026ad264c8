import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { BUILT_COMMAND } from './built-command.ts';
import type { Command } from './commands.ts';

const CHECKOUT = fileURLToPath(new URL('../../..', import.meta.url));
const PRELOAD = 'faults-preload.js';

/** The package `bellwether` as a user installs it, in a world-readable directory. */
export interface InstalledPackage {
  /** Node.js itself, which may otherwise be in root's home. */
  readonly node: string;
  /** The command line program, to be started with `node`. */
  readonly program: string;
  /** The module that injects faults: see NodeFaults. */
  readonly preload: string;
}

function packageIn(directory: string): InstalledPackage {
  const node = join(directory, 'node');
  return {
    node: fs.existsSync(node) ? node : process.execPath,
    program: join(directory, 'node_modules', 'bellwether', 'bin', 'bellwether.cjs'),
    preload: join(directory, 'faults-preload.mjs'),
  };
}

function cacheFor(what: string): string {
  const key = createHash('sha256').update(`${process.getuid?.()} ${CHECKOUT} ${what}`);
  return join(tmpdir(), `bellwether-installed-${key.digest('hex').slice(0, 12)}`);
}

/** Changes with every build. */
function buildStamp(): string {
  const packages = join(CHECKOUT, 'packages');
  const times = fs.readdirSync(packages).map((name) => {
    const info = join(packages, name, 'dist', '.tsbuildinfo');
    return fs.statSync(info, { throwIfNoEntry: false })?.mtimeMs;
  });
  return `${process.version} ${times.join(' ')}`;
}

/** The name is predictable, so a directory of another user is never trusted. */
function isCurrent(directory: string, stamp: string): boolean {
  const file = join(directory, 'stamp');
  const owner = fs.lstatSync(directory, { throwIfNoEntry: false })?.uid;
  if (owner !== (process.getuid?.() ?? 0) || !fs.existsSync(file)) return false;
  return fs.readFileSync(file, 'utf8') === stamp;
}

/** This checkout's build, if `installPackage` has installed it. `npm test` does that first. */
export function findInstalledPackage(): InstalledPackage | undefined {
  const directory = cacheFor('checkout');
  return isCurrent(directory, buildStamp()) ? packageIn(directory) : undefined;
}

/** Node.js and the command line program of that package, or else of the checkout. */
export function commandOf(installed: InstalledPackage | undefined): Command {
  return installed ? [installed.node, installed.program] : [process.execPath, BUILT_COMMAND];
}

/** Packs and installs this checkout's build, unless that is done. Packing rewrites its bundle. */
export function installPackage(): InstalledPackage {
  return findInstalledPackage() ?? install(CHECKOUT, cacheFor('checkout'), buildStamp);
}

/** Builds, packs and installs a commit of this repository, unless that is done. */
export function installCommit(commit: string): InstalledPackage {
  const hash = run('git', ['rev-parse', '--verify', `${commit}^{commit}`], CHECKOUT).trim();
  const directory = cacheFor(hash);
  const stamp = `${process.version} ${hash}`;
  if (isCurrent(directory, stamp)) return packageIn(directory);
  const sources = fs.mkdtempSync(join(tmpdir(), 'bellwether-sources-'));
  try {
    run('git', ['archive', `--output=${join(sources, 'sources.tar')}`, hash], CHECKOUT);
    run('tar', ['-xf', 'sources.tar'], sources);
    run(process.execPath, ['scripts/prepare.mjs'], sources);
    return install(sources, directory, () => stamp);
  } finally {
    fs.rmSync(sources, { recursive: true, force: true });
  }
}

function install(checkout: string, directory: string, stamp: () => string): InstalledPackage {
  fs.rmSync(directory, { recursive: true, force: true });
  fs.mkdirSync(directory);
  fs.writeFileSync(join(directory, 'package.json'), '{ "private": true }\n');
  const pack = ['pack', '-w', 'bellwether', '--silent', '--pack-destination', directory];
  const tarball = join(directory, run('npm', pack, checkout).trim().split('\n').at(-1) ?? '');
  const flags = ['--offline', '--no-audit', '--no-fund', '--prefix', directory];
  run('npm', ['install', ...flags, tarball], directory);
  fs.rmSync(tarball);
  // An upgrade starts with the example of its own commit, which needs no later features.
  for (const path of ['examples/shop/dist', 'examples/shop/package.json']) {
    const source = join(checkout, path);
    if (fs.existsSync(source)) fs.cpSync(source, join(directory, path), { recursive: true });
  }
  const preload = fileURLToPath(new URL(PRELOAD, import.meta.url));
  fs.copyFileSync(preload, packageIn(directory).preload);
  if (process.getuid?.() === 0) shareWithAll(directory);
  fs.writeFileSync(join(directory, 'stamp'), stamp());
  return packageIn(directory);
}

function shareWithAll(directory: string): void {
  let isPublic = true;
  for (let path = process.execPath; path !== dirname(path); path = dirname(path)) {
    isPublic &&= (fs.statSync(path).mode & fs.constants.S_IXOTH) !== 0;
  }
  if (!isPublic) fs.copyFileSync(process.execPath, join(directory, 'node'));
  run('chmod', ['-R', 'a+rX', directory], directory);
}

function run(program: string, args: readonly string[], cwd: string): string {
  const shell = program === 'npm' && process.platform === 'win32';
  // A shell receives the arguments unquoted, and a user's directory may have spaces.
  const words = shell ? args.map((word) => `"${word}"`) : args;
  return execFileSync(program, words, { cwd, shell, encoding: 'utf8', stdio: 'pipe' });
}
