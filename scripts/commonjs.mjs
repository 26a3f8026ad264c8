// Builds `cjs/` of a package, for loaders that cannot `require` an ES module, such as Jest's.
// Node.js and bundlers take `dist/` for both `import` and `require` (the conditions `module-sync`
// and `module`), so a program has one copy of each class. Plain JavaScript, as prepare.mjs.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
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
  for (const entry of entries) {
    const types = USES_PEER_TYPES.test(entry.types) ? copyOfTypes(home, entry) : typesOf(entry);
    writeFileSync(join(home, entry.require.types), types);
  }
}

/** A second copy of the declarations would be incompatible with the first: classes are nominal. */
function typesOf(entry) {
  return `// @ts-ignore With "module": "node16", TypeScript objects to the import but resolves it.
export * from '.${entry.types.replace(/\.d\.ts$/, '.js')}';
`;
}

/**
 * Kysely and Drizzle do have two incompatible copies of their declarations. A CommonJS program uses
 * their CommonJS ones, so its entry point must import them from a CommonJS file too.
 */
const USES_PEER_TYPES = /(kysely|drizzle)\.d\.ts$/;

function copyOfTypes(home, entry) {
  return readFileSync(join(home, entry.types), 'utf8')
    .replace(/^\/\/# sourceMappingURL=.*/m, '')
    .replace(/^(import .* from )'\.\/(.*)\.[jt]s';$/gm, "// @ts-ignore\n$1'../dist/$2.js';");
}
