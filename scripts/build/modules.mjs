// Builds `bundle/`: the ES modules of the library and the command, which share their chunks. Our
// code is not minified, and a comment names each module, so that stack traces stay readable.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { rolldown } from 'rolldown';
import { APP_LOADERS } from './app-loaders.mjs';
import { mergeByUse } from './chunks.mjs';
import { minifyModules, NO_INDENTATION } from './compact.mjs';
import { BUNDLE, entryModules, manifestOf, PACKAGES, PEERS } from './layout.mjs';
import {
  COMMENTS,
  DIRECT_BUILTINS,
  filesBeside,
  INLINE_MANIFEST,
  ONE_BYTE_TEXT,
} from './plugins.mjs';
import { SQL_PROGRAM } from './sql-program.mjs';
import { MAIN_FROM_SOURCE } from './thread-source.mjs';

const INPUT = {
  cwd: PACKAGES,
  platform: 'node',
  logLevel: 'warn',
  // chunks.mjs merges lazy imports with their importers on purpose.
  checks: { pluginTimings: false, ineffectiveDynamicImport: false },
};
const OUTPUT = { dir: BUNDLE, comments: COMMENTS, minifyInternalExports: false };

/**
 * A module that imports one name from an entry module loads all its exports. So each entry is a
 * module of its own, `entry:FILE`, which no other module imports.
 */
const FACADES = {
  name: 'facades of the entry points',
  resolveId: { filter: { id: /^entry:/ }, handler: (id) => id },
  load: {
    filter: { id: /^entry:/ },
    handler: (id) => `export * from ${JSON.stringify(id.slice('entry:'.length))};`,
  },
};

export async function buildModules() {
  const { cli, ...libraries } = entryModules();
  const facades = Object.entries(libraries).map(([name, file]) => [name, `entry:${file}`]);
  const bundle = await rolldown({
    ...INPUT,
    input: { cli, ...Object.fromEntries(facades) },
    external: ['#start-thread', '#sql-program', ...PEERS],
    preserveEntrySignatures: 'strict',
    plugins: [
      FACADES,
      SQL_PROGRAM,
      filesBeside(BUNDLE, ['cli.js', 'consensus-process.js']),
      INLINE_MANIFEST,
      DIRECT_BUILTINS,
    ],
  });
  const { output: chunks } = await bundle.generate({ minify: false });
  await bundle.write({
    ...OUTPUT,
    paths: { '#sql-program': './sql-program.js' },
    codeSplitting: mergeByUse(chunks),
    chunkFileNames: '[name].chunk.js',
    plugins: [APP_LOADERS, minifyModules('node_modules/'), ONE_BYTE_TEXT, NO_INDENTATION],
  });
  writeLicenses(chunks.flatMap(({ moduleIds }) => moduleIds));
}

/** The consensus process compiles all its code eagerly, so it shares no chunk with other code. */
export async function buildConsensusProcess() {
  const bundle = await rolldown({
    ...INPUT,
    input: join(PACKAGES, 'cluster', 'dist', 'consensus', 'channel', 'consensus-process.js'),
    plugins: [MAIN_FROM_SOURCE, DIRECT_BUILTINS],
  });
  await bundle.write({ ...OUTPUT, codeSplitting: false });
}

const DEPENDENCY = /^.*node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/;

function writeLicenses(modules) {
  const directories = new Set(modules.flatMap((id) => DEPENDENCY.exec(id) ?? []));
  const sections = [...directories].map((directory) => {
    const { name, version, license } = manifestOf(directory);
    const text = readFileSync(join(directory, 'LICENSE'), 'utf8').trim();
    return `## ${name} ${version} (${license})\n\n${text}\n`;
  });
  const title = '# Licenses of the bundled dependencies\n';
  writeFileSync(join(BUNDLE, 'LICENSES.md'), [title, ...sections.sort()].join('\n'));
}
