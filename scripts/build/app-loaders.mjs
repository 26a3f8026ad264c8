// Node.js should load the application layer and its parts on first use. A user's bundler should make
// one file, which `import('./part.js')` and `import.meta` prevent. Both use the same chunks, so those
// import their lazy parts through a table, and the conditions of `#app` select who fills it.
import { libraryChunks, reachedFrom } from './chunks.mjs';

const IMPORT_CHUNK = `export const loaders = {};

export function importChunk(file) {
  return loaders[file]?.() ?? import(/* webpackIgnore: true */ /* @vite-ignore */ file);
}
`;

/** The functions that lead to lazy imports. */
const STARTERS = ['joinCluster', 'connectToCluster'];

/** These entry points work without those functions, and share no chunk that has lazy parts. */
const WITHOUT_APP = /^(?:client|cluster|sqlite.*)$/;

/** For Node.js. `createHandler` has no lazy parts, so bundlers take its module as it is. */
const HANDLER_ON_DEMAND = `import { createRequire } from 'node:module';

// This function is never called. It names the file, so that file tracers deploy it.
void (() => import('./handler.js'));

export const createHandler = (source, options) =>
  createRequire(import.meta.url)('./handler.js').createHandler(source, options);
`;

/** A rolldown plugin that redirects the lazy imports, and writes the targets of `#app`. */
export const APP_LOADERS = {
  name: 'loaders of the application layer',
  generateBundle(_options, files) {
    const chunks = Object.values(files).filter(({ type }) => type === 'chunk');
    const parts = new Set();
    const withoutApp = reachedFrom(
      chunks.filter(({ isEntry, name }) => isEntry && WITHOUT_APP.test(name)),
      chunks,
    );
    for (const chunk of libraryChunks(chunks)) {
      const code = chunk.code.replace(/\bimport\(("[^"]+")\)/g, (_call, file) => {
        if (withoutApp.includes(chunk))
          this.error(
            `a user's bundle would lack ${file}: import it statically in ${chunk.fileName}`,
          );
        parts.add(file);
        return `importChunk(${file})`;
      });
      const obstacle = /^.*(import\.meta|\bimport\().*/m.exec(code)?.[0];
      if (obstacle !== undefined) this.error(`users cannot bundle ${chunk.fileName}: ${obstacle}`);
      if (code !== chunk.code)
        chunk.code = `import { importChunk } from "./import-chunk.js";\n${code}`;
    }
    const starters = files['app.js'].exports.filter((name) => STARTERS.includes(name));
    const others = files['app.js'].exports.filter((name) => !STARTERS.includes(name));
    for (const name of others) {
      if (chunks.some(({ code }) => code.includes(`function ${name}(`))) continue;
      this.error(`${name} cannot be loaded on demand: export only functions from app/index.ts`);
    }
    const emit = (fileName, source) => this.emitFile({ type: 'asset', fileName, source });
    emit('import-chunk.js', IMPORT_CHUNK);
    emit('handler-on-demand.js', HANDLER_ON_DEMAND);
    emit('app-whole.js', wholeSource([...parts], starters, others));
    emit('app-on-demand.js', onDemandSource([...parts], starters, others));
  },
};

const lines = (items, lineOf) => items.map(lineOf).join('\n');

/** For bundlers. A program that does not call `joinCluster` keeps none of it. */
function wholeSource(parts, starters, others) {
  const starter = (name) => `export const ${name} = (options) => (fill(), app.${name}(options));`;
  return `import * as app from './app.js';
import { loaders } from './import-chunk.js';
${lines(parts, (file, at) => `import * as part${at} from ${file};`)}

export { ${others.join(', ')} } from './app.js';

function fill() {
${lines(parts, (file, at) => `  loaders[${file}] = async () => part${at};`)}
}

${lines(starters, starter)}
`;
}

/**
 * For Node.js, which alone matches `module-sync` but not `module`. It names the parts so that file
 * tracers deploy them.
 */
function onDemandSource(parts, starters, others) {
  return `import { createRequire } from 'node:module';

let app;
const load = () => (app ??= createRequire(import.meta.url)('./app.js'));

${lines(others, (name) => `export const ${name} = (...values) => load().${name}(...values);`)}

async function start(name, options) {
  const { loaders } = await import('./import-chunk.js');
${lines(parts, (file) => `  loaders[${file}] = () => import(${file});`)}
  app ??= await import('./app.js');
  return app[name](options);
}

${lines(starters, (name) => `export const ${name} = (options) => start('${name}', options);`)}
`;
}
