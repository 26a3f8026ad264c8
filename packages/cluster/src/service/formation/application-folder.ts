import { existsSync, realpathSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';

/** How a process was started. */
export interface Launch {
  /** The main script, with its symbolic links unresolved. */
  readonly script: string | undefined;
  readonly cwd: string;
}

/** Compilers and bundlers write a package.json of their own into these. */
const BUILD_OUTPUT = /[\\/](dist|build|\.next|\.output)([\\/](standalone|server|esm|cjs))?$/;

/** The parts of a path that change with each release. */
const RELEASE_STAMPS = [
  /(?<=[\\/](?:releases|revisions|versions)[\\/])(?:[^\\/]*\d[^\\/]*|[a-f]{7,})(?=$|[\\/])/g,
  /(?<=[\\/]release[_-]?)\d+/g,
  /(?<=[\\/_-])20\d\d-?[01]\d-?[0-3]\d(?:[T_.:-]?\d+)*(?:-[\da-f]{7,})?(?=Z?(?:$|[\\/]))/g,
  /(?<=[\\/_-]v?)\d+\.\d+\.\d+(?=$|[\\/])/g,
];

export function ownLaunch(): Launch {
  const [, main = ''] = process.argv;
  // pm2 loads the program from a script of its own.
  const script = /ProcessContainer\w*\.js$/.test(main) ? process.env['pm_exec_path'] : main;
  // After `node --eval`, the first argument is not a script.
  const isPath = script !== undefined && isAbsolute(script);
  return { script: isPath ? script : undefined, cwd: realPathOf('.') };
}

/**
 * The paths under which a process's application is known, its real folder first. Two processes of
 * one application have one in common, even if they run different scripts or releases.
 */
export function applicationFolders({ script, cwd }: Launch): readonly string[] {
  const start = script === undefined ? cwd : startOf(script, cwd);
  const folders = [realPathOf(start), start].flatMap((it) => [rootOf(it, cwd), it]);
  const real = folders[0]!;
  const links = ancestorsOf(real)
    .map((folder) => join(folder, 'current'))
    .filter((link) => realPathOf(link) === real);
  return [...new Set([real, ...links, ...folders.map(withoutStamps)])];
}

export function realPathOf(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}

/** A launcher such as `next` belongs to the project that installed it, unless it is global. */
function startOf(script: string, cwd: string): string {
  const installed = [script, realPathOf(script)]
    .map((path) => /^(.*?)[\\/]node_modules[\\/]/.exec(path)?.[1])
    .find((project) => project !== undefined);
  if (installed !== undefined) {
    // In a workspace, the launcher is installed above the application.
    const isAbove = ancestorsOf(dirname(cwd)).includes(realPathOf(installed));
    return isPackage(installed) && !isAbove ? installed : cwd;
  }
  if (isPackage(script)) return script;
  // A folder of links, such as /usr/local/bin, serves many applications.
  const target = dirname(realPathOf(script));
  return realPathOf(dirname(script)) === target ? dirname(script) : target;
}

/** The nearest package. One above the working directory may contain several applications. */
function rootOf(start: string, cwd: string): string {
  for (const folder of ancestorsOf(start).filter((it) => !BUILD_OUTPUT.test(it))) {
    if (isPackage(folder)) return folder;
    if (realPathOf(folder) === cwd) break;
  }
  return start;
}

const isPackage = (folder: string): boolean => existsSync(join(folder, 'package.json'));

const withoutStamps = (path: string): string =>
  RELEASE_STAMPS.reduce((rest, stamp) => rest.replace(stamp, '*'), path);

/** Begins with the folder itself. */
const ancestorsOf = (folder: string): readonly string[] =>
  dirname(folder) === folder ? [folder] : [folder, ...ancestorsOf(dirname(folder))];
