// Merges the compiler's declarations of `bellwether` into `bundle/types/`. The entry points share
// their chunks, because two declarations of a class with private fields are incompatible.
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { rolldown } from 'rolldown';
import { dts } from 'rolldown-plugin-dts';
import { BUNDLE, entryModules, HOME, PACKAGES, PEERS } from './layout.mjs';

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

export async function buildDeclarations() {
  const { cli: _cli, ...modules } = { ...entryModules(), index: join(HOME, 'dist', 'index.js') };
  const inputOf = ([name, file]) => [name, declarationsOf(file)];
  const bundle = await rolldown({
    cwd: PACKAGES,
    input: Object.fromEntries(Object.entries(modules).map(inputOf)),
    platform: 'node',
    external: [/^node:/, ...PEERS],
    plugins: [OWN_PACKAGES, dts({ dtsInput: true, tsconfig: false })],
    logLevel: 'warn',
    checks: { pluginTimings: false },
  });
  await bundle.write({
    dir: join(BUNDLE, 'types'),
    chunkFileNames: 'shared-[name].js',
    minifyInternalExports: false,
  });
}
