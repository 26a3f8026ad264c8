// Where the build reads and writes.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT = resolve(fileURLToPath(import.meta.url), '..', '..', '..');
export const PACKAGES = join(ROOT, 'packages');
/** The directory of the package `bellwether`. */
export const HOME = join(PACKAGES, 'bellwether');
export const BUNDLE = join(HOME, 'bundle');

export const manifestOf = (directory) =>
  JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));

/** The compiled module behind each `#name` that the entry points of `bellwether` import, by name. */
export function entryModules() {
  const require = createRequire(join(HOME, 'dist', 'index.js'));
  const names = Object.keys(manifestOf(join(HOME, 'dist')).imports);
  return Object.fromEntries(names.map((name) => [name.slice(1), require.resolve(name)]));
}

/** The imports that `bellwether` leaves to its user's project. */
export const PEERS = Object.keys(manifestOf(HOME).peerDependenciesMeta).map(
  (name) => new RegExp(`^${name}(/|$)`),
);

/** The program of SQLite's child process, which the build also writes here for tests. */
export const SQL_PROGRAM_FILE = join(PACKAGES, 'sqlite', 'bundle', 'sql-process.cjs');
