import { defineConfig } from 'vitest/config';
import { COMMON } from './vitest.common.config.ts';

/** The packages as npm would publish them: `npm run test:packages`. */
export default defineConfig({
  test: {
    ...COMMON,
    globalSetup: ['scripts/packaging/pack.ts'],
    include: ['scripts/packaging/**/*.test.ts'],
    maxWorkers: 2,
    testTimeout: 120_000,
    hookTimeout: 240_000,
  },
});
