// Merges the compiler's declarations of `bellwether` into `bundle/types/`. The entry points share
// their chunks, because two declarations of a class with private fields are incompatible.
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { rolldown } from 'rolldown';
import { dts } from 'rolldown-plugin-dts';
import { BUNDLE, entryModules, HOME, manifestOf, PACKAGES, PEERS } from './layout.mjs';

const declarationsOf = (file) => file.replace(/\.js$/, '.d.ts');

/** The plugin `dts` would leave imports of our other packages as they are. */
const OWN_PACKAGES = {
  name: 'own packages',
  resolveId: {
    order: 'pre',
    filter: { id: /^(@bellwether\/|#)/ },
    handler: (name, importer) => declarationsOf(createRequire(importer).resolve(name)),
  },
};

/** Drops the comments that removed declarations leave, and writes empty bodies as the compiler does. */
const TIDY = {
  name: 'tidy declarations',
  generateBundle(_options, files) {
    for (const chunk of Object.values(files)) {
      chunk.code = chunk.code
        .replace(/^\/\*\*(?:(?!\*\/)[^])*\*\/\n\n(?=\/\*\*)/gm, '')
        .replace(/^(interface .* \{)\}$/gm, '$1\n}');
    }
  },
};

export async function buildDeclarations() {
  const { cli: _cli, ...modules } = entryModules();
  const inputOf = ([name, file]) => [name, declarationsOf(file)];
  const bundle = await rolldown({
    cwd: PACKAGES,
    input: Object.fromEntries(Object.entries(modules).map(inputOf)),
    platform: 'node',
    external: [/^node:/, ...PEERS],
    plugins: [OWN_PACKAGES, dts({ dtsOnly: true, generator: 'oxc', tsconfig: false }), TIDY],
    logLevel: 'warn',
    checks: { pluginTimings: false },
  });
  await bundle.write({
    dir: join(BUNDLE, 'types'),
    chunkFileNames: 'shared-[name].js',
    minifyInternalExports: false,
  });
  const exportAll = (path) => `export * from './${path}.js';\n`;
  writeFileSync(
    join(BUNDLE, 'types', 'index.d.ts'),
    ['cluster', 'app', 'handler'].map(exportAll).join(''),
  );
  // Tools look for the declarations of a `#name` beside the module that it resolves to.
  const { imports } = manifestOf(HOME);
  for (const name of Object.keys(modules)) {
    const target = imports[`#${name}`];
    for (const file of typeof target === 'string' ? [target] : Object.values(target))
      writeFileSync(join(HOME, declarationsOf(file)), exportAll(`types/${name}`));
  }
}
