import { defineConfig } from 'vitest/config';
import { COMMON } from './vitest.common.config.ts';

// `npm run proof -- interop`: third-party clients and their test suites, including the long ones.
export default defineConfig({
  test: {
    ...COMMON,
    include: ['packages/bellwether/test/interop/**/*.test.ts'],
    // These measure failover time, so they run in `npm test` and not next to a heavy test suite.
    exclude: ['**/failover.test.ts', '**/crash-all.test.ts', '**/graceful-stop.test.ts'],
    globalSetup: ['packages/bellwether/test/interop/report-missing.ts'],
    env: { INTEROP: 'all' },
    maxWorkers: 2,
    testTimeout: 20_000,
    hookTimeout: 20_000,
  },
});
