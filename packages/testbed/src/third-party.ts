/* Installs programs of other makers, in exact versions, and keeps them for later runs. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { removeDirectory } from './directories.ts';

/** Node.js as a package, with its headers. */
const NODE = `node-linux-${process.arch}`;
const OUTPUT_BYTES_MAX = 64 * 2 ** 20;

export interface NpmProject {
  readonly node: string;
  readonly modules: string;
}

/** @throws an error with the command and its standard error */
export async function runIn(
  cwd: string,
  [program, ...args]: readonly [string, ...string[]],
  variables: NodeJS.ProcessEnv = {},
): Promise<void> {
  const env = { ...process.env, ...variables };
  await promisify(execFile)(program, args, { cwd, env, maxBuffer: OUTPUT_BYTES_MAX });
}

/**
 * Returns a directory that all users can read, and that `fill` has filled in this run or an earlier
 * one with the same versions.
 */
export async function installOnce(
  name: string,
  versions: object,
  fill: (directory: string) => Promise<void>,
): Promise<string> {
  const key = createHash('sha256').update(JSON.stringify(versions)).digest('hex').slice(0, 12);
  const directory = join(tmpdir(), `bellwether-application-${name}-${key}`);
  const stamp = join(directory, 'installed');
  // The name is predictable, so a directory of another user is never trusted.
  const owner = fs.lstatSync(directory, { throwIfNoEntry: false })?.uid;
  if (owner === process.getuid?.() && fs.existsSync(stamp)) return directory;
  removeDirectory(directory);
  fs.mkdirSync(directory);
  await fill(directory);
  await runIn(directory, ['chmod', '-R', 'a+rX', '.']);
  fs.writeFileSync(stamp, '');
  return directory;
}

/**
 * Installs packages and a Node.js for them. No install script runs, since those send telemetry and
 * download from elsewhere than the registry.
 *
 * @param nodeVersion one that these packages support
 * @param compiled the packages that contain no binary
 */
export async function installFromNpm(
  name: string,
  nodeVersion: string,
  packages: Readonly<Record<string, string>>,
  compiled: readonly string[] = [],
): Promise<NpmProject> {
  const dependencies = { ...packages, [NODE]: nodeVersion };
  const directory = await installOnce(name, dependencies, async (root) => {
    fs.writeFileSync(join(root, 'package.json'), JSON.stringify({ private: true, dependencies }));
    await runIn(root, ['npm', 'install', '--ignore-scripts', '--no-audit', '--no-fund']);
    for (const it of compiled) await compile(projectIn(root), it);
  });
  return projectIn(directory);
}

function projectIn(directory: string): NpmProject {
  const modules = join(directory, 'node_modules');
  return { modules, node: join(modules, NODE, 'bin', 'node') };
}

/** Without optimisation, which takes a third of the time. */
function compile({ node, modules }: NpmProject, name: string): Promise<void> {
  return runIn(join(modules, name), ['npm', 'run', 'build-release'], {
    PATH: `${dirname(node)}${delimiter}${process.env['PATH']}`,
    npm_config_nodedir: join(modules, NODE),
    CFLAGS: '-O0',
    CXXFLAGS: '-O0',
    JOBS: 'max',
  });
}
