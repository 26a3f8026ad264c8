// Bundles the command into a few files for the installed package: resolving and reading a server's
// 500 modules takes Node.js 0.6 s of CPU time. A checkout runs the unbundled modules (see
// bin/launch.cjs). Plain JavaScript, like prepare.mjs.
import { existsSync, rmSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { rolldown } from 'rolldown';

/**
 * Matches `new URL('./x.js', import.meta.url)`, which names a program to start or a file to read.
 */
const FILE_BESIDE = /new URL\('([^']+)', import\.meta\.url\)/g;

/**
 * The modules that a node loads before and after it starts its consensus. Each becomes one file.
 */
const PARTS_OF_NODE = [
  { name: 'ahead', test: /[\\/]consensus-child\.js$/, priority: 1 },
  { name: 'server', test: /cli[\\/]serve[\\/]serve(-program)?\.js$/ },
];

/**
 * A single character outside Latin-1 makes V8 store the whole file with two bytes per character.
 */
export const ONE_BYTE_TEXT = {
  name: 'one-byte text',
  generateBundle(_options, chunks) {
    const escaped = (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`;
    for (const chunk of Object.values(chunks))
      chunk.code = chunk.code.replace(/[\u0080-\uffff]/g, escaped);
  },
};

/**
 * Bundles each program separately. Shared code would be split into a hundred small files, and V8
 * inlines less across files.
 *
 * @param packages the directory of all packages
 */
export async function bundleCommand(packages) {
  const home = join(packages, 'bellwether');
  const channel = join(packages, 'cluster', 'dist', 'channel');
  const node = join(home, 'dist', 'cli', 'start-node.js');
  const ofNode = [node, join(channel, 'consensus-process.js')];
  const programs = [...ofNode, join(channel, 'consensus-thread.js'), join(home, 'dist', 'cli.js')];
  const directory = join(home, 'bundle');
  const beside = filesBeside(programs, home, directory);
  rmSync(directory, { recursive: true, force: true });
  for (const input of programs) {
    const plugins = [beside, ONE_BYTE_TEXT];
    const bundle = await rolldown({ input, platform: 'node', plugins, logLevel: 'warn' });
    // V8 keeps the source text in memory, including comments.
    await bundle.write({
      comments: { legal: true, jsdoc: false, annotation: false },
      dir: directory,
      codeSplitting: { groups: input === node ? PARTS_OF_NODE : [] },
      chunkFileNames: `${basename(input, '.js')}.[name].js`,
    });
  }
}

/** A plugin that rewrites the URLs of programs and files relative to the bundle. */
export function filesBeside(programs, home, directory) {
  function placeOf(file) {
    if (programs.includes(file)) return `./${basename(file)}`;
    if (!relative(home, file).startsWith('..') && existsSync(file))
      return relative(directory, file);
    throw new Error(`the bundle needs ${file}: name it in scripts/bundle.mjs`);
  }

  return {
    name: 'files beside modules',
    resolveDynamicImport(path, module) {
      const file = resolve(dirname(module), path);
      return programs.includes(file) ? { id: placeOf(file), external: true } : null;
    },
    transform: (code, module) =>
      code.replace(FILE_BESIDE, (_, path) => {
        const place = placeOf(resolve(dirname(module), path));
        return `new URL('${place}', import.meta.url)`;
      }),
  };
}
