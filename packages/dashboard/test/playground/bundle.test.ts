import { fileURLToPath } from 'node:url';
import { runInNewContext } from 'node:vm';
import { build, type Rolldown } from 'vite';
import { expect, test } from 'vitest';
import { Run } from '../../src/playground/model/run.ts';

const at = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const PLAN = { seed: 7, nodes: 3, story: undefined, acts: [] };
const WEB_GLOBALS = { AbortController, TextDecoder, TextEncoder, URL, crypto, performance };

test('the bundle fails over without the globals of Node.js', { timeout: 60_000 }, async () => {
  const { output } = (await build({
    configFile: at('../../vite.config.ts'),
    logLevel: 'silent',
    build: {
      write: false,
      minify: false,
      rolldownOptions: {
        input: at('../../src/playground/model/run.ts'),
        preserveEntrySignatures: 'strict',
        output: { format: 'iife', name: 'model' },
      },
    },
  })) as Rolldown.RolldownOutput;
  const model = runInNewContext(`${output[0].code}; model`, { ...WEB_GLOBALS }) as {
    Run: typeof Run;
  };
  const [bundled, plain] = [model.Run, Run].map((Model) => {
    const run = new Model(PLAN);
    run.run(200);
    run.act({ kind: 'kill', node: run.cluster.leader!.id });
    run.run(900);
    return JSON.stringify(run.cluster.chronicle.events);
  });
  expect(bundled).toBe(plain);
  expect(plain).not.toBe('[]');
});
