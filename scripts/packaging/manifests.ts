import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

export const ROOT = fileURLToPath(new URL('../../', import.meta.url));

/** A file, or files by subpath or condition. */
export type Exports = string | { readonly [key: string]: Exports };

export interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly description?: string;
  readonly license?: string;
  readonly repository?: unknown;
  readonly type?: string;
  readonly private?: boolean;
  readonly sideEffects?: unknown;
  readonly engines?: { readonly node?: string };
  readonly bin?: Readonly<Record<string, string>>;
  readonly exports: Exports;
  readonly dependencies?: Readonly<Record<string, string>>;
}

export const manifestOf = (directory: string): Manifest =>
  JSON.parse(readFileSync(join(ROOT, 'packages', directory, 'package.json'), 'utf8')) as Manifest;

/** Names of the directories of what is published. */
export const PACKAGES = readdirSync(join(ROOT, 'packages')).filter(
  (directory) => manifestOf(directory).private !== true,
);

const run = promisify(execFile);

/** What a program printed; rejects with all of it when it fails. */
export async function output(
  command: string,
  args: readonly string[],
  cwd: string,
  env: Readonly<Record<string, string>> = {},
): Promise<string> {
  try {
    const { stdout } = await run(command, args, { cwd, env: { ...process.env, ...env } });
    return stdout;
  } catch (error) {
    const { stdout, stderr } = error as { stdout?: string; stderr?: string };
    throw new Error(`${command} ${args.join(' ')}\n${stdout ?? ''}${stderr ?? ''}`, {
      cause: error,
    });
  }
}

/** Installs tarballs, or packages of the registry; takes options of npm too. */
export async function npmInstall(directory: string, ...args: readonly string[]): Promise<void> {
  const quietly = ['--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error'];
  await output('npm', ['install', ...quietly, ...args], directory);
}

/** The file that `npm pack` writes for a package. */
export const tarballName = (name: string): string =>
  `${name.replace('@', '').replace('/', '-')}-${manifestOf('bellwether').version}.tgz`;
