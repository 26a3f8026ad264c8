import { Worker, type WorkerOptions } from 'node:worker_threads';

/**
 * Starts consensus-thread.ts in a worker. Only a checkout runs this. Its tests generate the
 * published module afresh and name it in the variable: see scripts/test/use-bundle.ts.
 */
export function startThread(options: WorkerOptions): Worker {
  const generated = process.env['TEST_THREAD_MODULE'];
  if (!generated) {
    const file = new URL('../../../consensus/channel/consensus-thread.js', import.meta.url);
    return new Worker(file, options);
  }
  const load = process.getBuiltinModule('node:module').createRequire(generated);
  return (load(generated) as { startThread: typeof startThread }).startThread(options);
}
