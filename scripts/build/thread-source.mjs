// Generates the module with which the published package starts the consensus thread. The thread's
// code is one string in it, which any bundler copies unchanged. See
// packages/cluster/src/service/channel/thread/index.ts. A server's consensus process runs the same
// string, so the package has that code once.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { rolldown } from 'rolldown';
import { parseAst } from 'rolldown/parseAst';
import { minifyModules, withoutIndentation } from './compact.mjs';
import { BUNDLE, PACKAGES } from './layout.mjs';
import { ONE_BYTE_TEXT } from './plugins.mjs';
import { defineReadSource, defineSource } from './source-modules.mjs';

/** The file name in the thread's stack traces. */
const NAME = 'bellwether-consensus-thread.js';

/** The target of `#start-thread` in `@bellwether/cluster`. */
export const CLUSTER_THREAD = join(PACKAGES, 'cluster', 'bundle', 'start-thread.js');

/** For Node.js itself: a program that starts no thread does not read its source. */
const ON_DEMAND = `import { createRequire } from 'node:module';

export function startThread(options) {
  return createRequire(import.meta.url)('./start-thread.cjs').startThread(options);
}
`;

const ORIGIN = 'cluster/src/consensus/channel/consensus-thread.ts';

/** @param source the expression that yields the thread's code */
const startWith = (source) => `function startThread(options) {
  const { Worker } = process.getBuiltinModule('node:worker_threads');
  return new Worker(${source}, { ...options, eval: true });
}
`;

const COMMON_JS = `${defineReadSource(ORIGIN, 'start-thread.js')}
${startWith('readSource()')}
exports.startThread = startThread;
exports.readSource = readSource;
`;

const CHANNEL = join(PACKAGES, 'cluster', 'dist', 'consensus', 'channel');
const moduleAt = (name) => JSON.stringify(join(CHANNEL, name));

/** A rolldown plugin that supplies the module with the id `consensus`. */
const consensusModule = (specifier, code) => ({
  name: 'the consensus program',
  resolveId: { filter: { id: specifier }, handler: () => 'consensus' },
  load: { filter: { id: /^consensus$/ }, handler: () => code },
});

const BOTH_PROGRAMS = consensusModule(
  /^consensus$/,
  `import { parentPort } from 'node:worker_threads';
import { run } from ${moduleAt('consensus-main.js')};
import ${moduleAt('consensus-thread.js')};
if (parentPort === null) run();`,
);

/** Lets the entry point of the consensus process run the string. */
export const MAIN_FROM_SOURCE = consensusModule(
  /consensus-main\.js$/,
  `import { createRequire } from 'node:module';
import { runInThisContext } from 'node:vm';
export function run() {
  const source = createRequire(import.meta.url)('./start-thread.cjs').readSource();
  const code = source.slice(0, source.lastIndexOf('//# sourceURL='));
  runInThisContext(code, { filename: 'bellwether-consensus-process.js' });
}`,
);

/** Writes the targets of `#start-thread` in `@bellwether/cluster` and in `bellwether`. */
export async function writeThreadModules() {
  const source = defineSource(ORIGIN, await threadSource());
  for (const file of [CLUSTER_THREAD, join(BUNDLE, 'start-thread.js')]) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, `${source}\n${startWith('SOURCE')}\nexport { SOURCE, startThread };\n`);
  }
  writeFileSync(join(BUNDLE, 'start-thread.cjs'), COMMON_JS);
  writeFileSync(join(BUNDLE, 'start-thread-on-demand.js'), ON_DEMAND);
}

/** One line for each module, below a comment. All names stay, for stack traces. */
async function threadSource() {
  const bundle = await rolldown({
    cwd: PACKAGES,
    input: 'consensus',
    plugins: [BOTH_PROGRAMS],
    platform: 'node',
    logLevel: 'warn',
  });
  const { output } = await bundle.generate({
    format: 'cjs',
    comments: false,
    codeSplitting: false,
    plugins: [minifyModules('', { keepsPrivateNames: true }), ONE_BYTE_TEXT],
  });
  const code = withoutIndentation(output[0].code);
  // The thread imports only built-in modules. It has no `require` under --input-type=module.
  const program = `((require) => {'use strict';${code}\n})(process.getBuiltinModule);`;
  const source = `${program}\n//# sourceURL=${NAME}\n`;
  parseAst(source, { sourceType: 'script' });
  if (source.includes('import.meta')) throw new Error('the consensus thread uses import.meta');
  return source;
}
