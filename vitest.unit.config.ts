import { defineConfig } from 'vitest/config';
import { COMMON } from './vitest.common.config.ts';
import { ISOLATED } from './vitest.config.ts';

/** `npm run test:unit`: folders of fast tests that start no processes. Keep it under a minute. */
export default defineConfig({
  test: {
    ...COMMON,
    include: [
      'packages/{availability,coordination,protocol,raft,zookeeper-files}/test/**/*.test.ts',
      'packages/bellwether/test/{config,health,metrics,report}/*.test.ts',
      'packages/client/test/{recipes,session}/*.test.ts',
      'packages/cluster/test/detection/*.test.ts',
      'packages/dashboard/test/unit/*.test.ts',
    ],
    exclude: [...ISOLATED, '**/node_modules/**'],
    isolate: false,
    setupFiles: ['scripts/test/seed-properties.ts'],
    maxWorkers: 2,
    testTimeout: 20_000,
  },
});
