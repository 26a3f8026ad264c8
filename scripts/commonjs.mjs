// Builds `cjs/` of a package, for loaders that cannot `require` an ES module, such as Jest's.
// Node.js and bundlers take `dist/` for both `import` and `require` (the conditions `module-sync`
// and `module`), so a program has one copy of each class. Plain JavaScript, as prepare.mjs.
import { rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { rolldown } from 'rolldown';
import { appModuleIn } from './app-module.mjs';
import { filesBeside } from './bundle.mjs';
import { threadModuleIn } from './thread-source.mjs';

/**
 * Builds the files that the `require` conditions of `exports` name. Entry points share their
 * modules, and other packages stay dependencies, as in `dist/`.
 *
 * @param home the package's directory
 * @param exports of its package.json
 */
export async function buildCommonJs(home, exports) {
  const entries = Object.values(exports).filter((entry) => entry.require !== undefined);
  if (entries.length === 0) return;
  const directory = join(home, 'cjs');
  const inputOf = (entry) => [basename(entry.require.default, '.cjs'), join(home, entry.default)];
  const bundle = await rolldown({
    cwd: home,
    input: Object.fromEntries(entries.map(inputOf)),
    platform: 'node',
    external: /^(?:@|[\w-]+(?:\/|$)|node:)/,
    resolve: {
      alias: { '#start-thread': threadModuleIn(join(home, '..')), '#app': appModuleIn(home) },
    },
    plugins: [filesBeside([], home, directory)],
    logLevel: 'warn',
  });
  rmSync(directory, { recursive: true, force: true });
  await bundle.write({
    dir: directory,
    format: 'cjs',
    strict: true,
    esModule: true,
    // Jest has no import() without a flag.
    dynamicImportInCjs: false,
    comments: { legal: true, jsdoc: false, annotation: true },
    entryFileNames: '[name].cjs',
    chunkFileNames: 'shared.[name].cjs',
  });
  for (const entry of entries) writeFileSync(join(home, entry.require.types), typesOf(entry));
}

/** A second copy of the declarations would be incompatible with the first: classes are nominal. */
function typesOf(entry) {
  return `// @ts-ignore With "module": "node16", TypeScript objects to the import but resolves it.
export * from '.${entry.types.replace(/\.d\.ts$/, '.js')}';
`;
}
