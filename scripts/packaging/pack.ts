import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';
import { manifestOf, npmInstall, output, PACKAGES, ROOT, tarballName } from './manifests.ts';

/** Directories that are prepared once for all test files: an installation takes npm 10 to 20 s. */
export interface Prepared {
  /** The tarballs of all published packages. */
  readonly tarballs: string;
  /** A project in which only `bellwether` is installed. */
  readonly bellwether: string;
  /** A project in which all published packages are installed. */
  readonly all: string;
  /** A project with the dependencies of testdata/app: bundlers, frameworks and test runners. */
  readonly tools: string;
}

declare module 'vitest' {
  interface ProvidedContext {
    readonly prepared: Prepared;
  }
}

async function packAndInstall({ tarballs, bellwether, all }: Prepared): Promise<void> {
  const names = PACKAGES.map((directory) => manifestOf(directory).name);
  const workspaces = names.map((name) => `-w=${name}`);
  await output('npm', ['pack', ...workspaces, '--pack-destination', tarballs], ROOT);
  const install = (directory: string, packages: readonly string[]): Promise<void> => {
    writeFileSync(join(directory, 'package.json'), '{ "private": true }');
    return npmInstall(directory, ...packages.map((name) => join(tarballs, tarballName(name))));
  };
  await Promise.all([install(bellwether, ['bellwether']), install(all, names)]);
}

function installTools({ tools }: Prepared): Promise<void> {
  copyFileSync(new URL('testdata/app/package.json', import.meta.url), join(tools, 'package.json'));
  return npmInstall(tools, '--ignore-scripts');
}

/** The global setup of `npm run proof -- packages`. */
export async function setup(project: TestProject): Promise<() => void> {
  const root = mkdtempSync(join(tmpdir(), 'bellwether-prepared-'));
  const prepared = {
    tarballs: join(root, 'tarballs'),
    bellwether: join(root, 'bellwether'),
    all: join(root, 'all'),
    tools: join(root, 'tools'),
  };
  for (const directory of Object.values(prepared)) mkdirSync(directory);
  await Promise.all([packAndInstall(prepared), installTools(prepared)]);
  project.provide('prepared', prepared);
  return () => rmSync(root, { recursive: true });
}
