import { defineConfig } from 'vitest/config';
import { COMMON } from './vitest.common.config.ts';

const ALL = [
  '{packages/*,bench,chaos,scripts,interop/crosscheck}/test/**/*.test.ts',
  'examples/**/*.test.ts',
];

/**
 * Test files share a process and its modules, because starting one and loading them takes longer
 * than most tests. These get a process each: they replace modules, or change or measure what belongs
 * to the whole process, such as its environment, timers, umask, threads or name cache.
 */
export const ISOLATED = [
  'chaos/test/mutants.test.ts',
  'packages/basics/test/{names,timers}.test.ts',
  'packages/bellwether/test/cli/{keys,server-option}.test.ts',
  'packages/bellwether/test/condition/systemd.test.ts',
  'packages/bellwether/test/config/secured-ensembles.test.ts',
  'packages/bellwether/test/dev/screen.test.ts',
  'packages/bellwether/test/{discovery,fuzz,node,testing}/*.test.ts',
  'packages/bellwether/test/e2e/{private-files,security-matrix,tls}.test.ts',
  'packages/bellwether/test/interop/{bad-links,containers,discovery}.test.ts',
  'packages/bellwether/test/log/logger.test.ts',
  'packages/bellwether/test/server/{failed-reports,report-costs}.test.ts',
  'packages/client/test/{name-servers,node-runtime}.test.ts',
  'packages/cluster/test/embedding/{divergence,failures,holds,leading}.test.ts',
  'packages/cluster/test/embedding/{restart-by-name,snapshot-check,waiting}.test.ts',
  'packages/cluster/test/{io-thread,news,snapshot-pace,tcp-transport}.test.ts',
  'packages/coordination/test/{watch-cost,znodes-limit}.test.ts',
  'packages/sqlite/test/node/checks.test.ts',
  'packages/testbed/test/network.test.ts',
];

// vitest requires a default export.
export default defineConfig({
  test: {
    ...COMMON,
    setupFiles: ['scripts/test/seed-properties.ts'],
    // Node.js parses that file at every start, which triples the cost of an empty process.
    env: { NODE_EXTRA_CA_CERTS: '' },
    maxWorkers: 2,
    testTimeout: 20_000,
    hookTimeout: 20_000,
    projects: [
      {
        extends: true,
        test: {
          name: 'shared',
          include: ALL,
          exclude: [...ISOLATED, '**/node_modules/**'],
          isolate: false,
        },
      },
      { extends: true, test: { name: 'isolated', include: ISOLATED } },
    ],
  },
});
