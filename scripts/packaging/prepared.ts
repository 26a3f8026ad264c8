/* Installations that the test files share. The first file that needs one makes it. */
import { copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inject, vi } from 'vitest';
import { manifestOf, npmInstall, output, PACKAGES, ROOT, tarballName } from './manifests.ts';

const SHARED = inject('prepared');
const INSTALLATION_MS_MAX = 600_000;

/** What `npm pack` has made of a package. Any but `bellwether` needs `prepared('all')` first. */
export const tarballOf = (name: string): string => join(SHARED, tarballName(name));

const INSTALLATIONS = {
  /** Only `bellwether`. */
  bellwether: (directory: string) => npmInstall(directory, tarballOf('bellwether')),
  /** All published packages. */
  async all(directory: string) {
    const names = PACKAGES.map((each) => manifestOf(each).name);
    const others = names.filter((name) => name !== 'bellwether').map((name) => `-w=${name}`);
    await output(
      'npm',
      ['pack', ...others, '--loglevel=error', '--pack-destination', SHARED],
      ROOT,
    );
    await npmInstall(directory, ...names.map(tarballOf));
  },
  /** The dependencies of testdata/app: bundlers, frameworks and test runners. */
  async tools(directory: string) {
    copyFileSync(
      new URL('testdata/app/package.json', import.meta.url),
      join(directory, 'package.json'),
    );
    await npmInstall(directory, '--ignore-scripts');
  },
};

/** Resolves with the directory of a project that has this installation. */
export async function prepared(name: keyof typeof INSTALLATIONS): Promise<string> {
  const directory = join(SHARED, name);
  const [done, failed] = [`${directory}.done`, `${directory}.failed`];
  // Only the process that creates the directory gets a path back.
  if (mkdirSync(directory, { recursive: true }) !== undefined) {
    writeFileSync(join(directory, 'package.json'), '{ "private": true }');
    await INSTALLATIONS[name](directory).catch((error: unknown) => {
      writeFileSync(failed, '');
      throw error;
    });
    writeFileSync(done, '');
  }
  await vi.waitUntil(() => existsSync(done) || existsSync(failed), INSTALLATION_MS_MAX);
  if (existsSync(failed)) throw new Error(`installing "${name}" failed in another test file`);
  return directory;
}
