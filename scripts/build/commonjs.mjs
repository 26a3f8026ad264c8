// Builds `cjs/` of a package, for loaders that cannot `require` an ES module, such as Jest's.
// Node.js and bundlers take the ES modules for both `import` and `require` (the conditions
// `module-sync` and `module`), so a program has one copy of each class.
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join, posix } from 'node:path';
import { rolldown } from 'rolldown';
import { BUNDLE, HOME, manifestOf, PACKAGES } from './layout.mjs';
import { COMMENTS, filesBeside, INLINE_MANIFEST } from './plugins.mjs';
import { writeRequiredEntries } from './required-entries.mjs';
import { SQL_PROGRAM } from './sql-program.mjs';
import { CLUSTER_THREAD } from './thread-source.mjs';

/**
 * Builds the files that the `require` conditions of `exports` name.
 *
 * @param home the package's directory
 */
export async function buildCommonJs(home) {
  const entries = Object.values(manifestOf(home).exports).filter((entry) => entry.require);
  if (home === HOME) writeRequiredEntries(entries);
  else await buildCopy(home, entries);
  for (const entry of entries) {
    // The resolution "node10" reads these files too, and cannot follow the `#names` in dist/.
    const file = home === HOME ? entry.types.replace('dist', 'bundle/types') : entry.types;
    const types = USES_PEER_TYPES.test(file) ? copyOfTypes(home, file) : referenceToTypes(file);
    writeFileSync(join(home, entry.require.types), types);
  }
}

/** The code of a package other than `bellwether`, without its dependencies. */
async function buildCopy(home, entries) {
  const directory = join(home, 'cjs');
  const inputOf = (entry) => [basename(entry.require.default, '.cjs'), join(home, entry.default)];
  const bundle = await rolldown({
    external: /^(?:@|[\w-]+(?:\/|$)|node:)/,
    resolve: {
      alias: { '#start-thread': CLUSTER_THREAD, '#sql-program': join(BUNDLE, 'sql-program.js') },
    },
    cwd: PACKAGES,
    input: Object.fromEntries(entries.map(inputOf)),
    platform: 'node',
    plugins: [SQL_PROGRAM, filesBeside(directory), INLINE_MANIFEST],
    logLevel: 'warn',
    checks: { pluginTimings: false },
  });
  await bundle.write({
    dir: directory,
    format: 'cjs',
    strict: true,
    esModule: true,
    // Jest has no import() without a flag.
    dynamicImportInCjs: false,
    comments: COMMENTS,
    minifyInternalExports: false,
    entryFileNames: '[name].cjs',
    chunkFileNames: '[name].chunk.cjs',
  });
}

/** A second copy of the declarations would be incompatible with the first: classes are nominal. */
function referenceToTypes(file) {
  return `// @ts-ignore With "module": "node16", TypeScript objects to the import but resolves it.
export * from '.${file.replace(/\.d\.ts$/, '.js')}';
`;
}

/**
 * Kysely and Drizzle do have two incompatible copies of their declarations. A CommonJS program uses
 * their CommonJS ones, so its entry point must import them from a CommonJS file too.
 */
const USES_PEER_TYPES = /(kysely|drizzle)\.d\.ts$/;

function copyOfTypes(home, file) {
  return readFileSync(join(home, file), 'utf8')
    .replace(/^\/\/# sourceMappingURL=.*/m, '')
    .replace(
      /^(import .*)['"]\.\/(.*)\.[jt]s['"];$/gm,
      `// @ts-ignore\n$1'.${posix.dirname(file)}/$2.js';`,
    );
}
