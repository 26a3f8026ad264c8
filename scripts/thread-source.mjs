// Generates the module with which the published package starts the consensus thread. The thread's
// code is one string in it, which any bundler copies unchanged. See
// packages/cluster/src/channel/thread/index.ts. Plain JavaScript, as prepare.mjs.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { rolldown } from 'rolldown';
import { parseAst } from 'rolldown/parseAst';

/** The file name in the thread's stack traces. */
const NAME = 'bellwether-consensus-thread.js';

/** @param packages the directory of all packages */
export const threadModuleIn = (packages) => join(packages, 'cluster', 'bundle', 'start-thread.js');

/** @param packages the directory of all packages */
export async function writeThreadModule(packages) {
  const source = await threadSource(packages);
  const file = threadModuleIn(packages);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(
    file,
    `// Generated from src/channel/consensus-thread.ts.
import { Worker } from 'node:worker_threads';

const SOURCE = ${JSON.stringify(source)};

export function startThread(options) {
  return new Worker(SOURCE, { ...options, eval: true });
}
`,
  );
}

/** Not minified, and with a comment before each module, so that stack traces stay readable. */
async function threadSource(packages) {
  const bundle = await rolldown({
    cwd: packages,
    input: join(packages, 'cluster', 'dist', 'channel', 'consensus-thread.js'),
    platform: 'node',
    logLevel: 'warn',
  });
  const { output } = await bundle.generate({
    format: 'cjs',
    comments: false,
    codeSplitting: false,
  });
  // The thread imports only built-in modules. It has no `require` under --input-type=module.
  const program = `((require) => {'use strict';${output[0].code}\n})(process.getBuiltinModule);`;
  const source = `${program}\n//# sourceURL=${NAME}\n`;
  parseAst(source, { sourceType: 'script' });
  if (source.includes('import.meta')) throw new Error('the consensus thread uses import.meta');
  return source;
}
