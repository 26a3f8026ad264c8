import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { findInstalledPackage } from '@bellwether/testbed';
import { ROOT } from './blocks.ts';

/** These pages describe a package that is installed by its own name, or is internal. */
export const isOfSeparatePackage = (page: string): boolean =>
  /^packages\/(?!bellwether\/|client\/)/.test(page);

/**
 * Gives a directory what the README's install gives it: `bellwether`, and no `@bellwether/...`.
 * That is the packed package if `npm run pretest` has installed this build, else the checkout's.
 */
export function installBellwether(directory: string): void {
  const program = findInstalledPackage()?.program;
  const home = program ? join(program, '..', '..') : join(ROOT, 'packages', 'bellwether');
  mkdirSync(join(directory, 'node_modules'), { recursive: true });
  symlinkSync(home, join(directory, 'node_modules', 'bellwether'));
}
