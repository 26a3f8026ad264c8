import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const PACKAGES = fileURLToPath(new URL('../..', import.meta.url));
const HOME = join(PACKAGES, 'bellwether');

function changedAt(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

/**
 * Finds the built CLI. Prefers the bundle from `npm test`, which starts in a third of the CPU time,
 * unless the compiled modules are newer.
 */
function findBuiltCommand(): string {
  const modules = join(HOME, 'dist', 'cli.js');
  const onePiece = join(HOME, 'bundle', 'cli.js');
  const builds = readdirSync(PACKAGES).map((name) => join(PACKAGES, name, 'dist', '.tsbuildinfo'));
  return builds.every((build) => changedAt(build) < changedAt(onePiece)) ? onePiece : modules;
}

export const BUILT_COMMAND = findBuiltCommand();
