import { defineConfig } from 'vitest/config';
import { COMMON } from './vitest.common.config.ts';

/** The packages as npm would publish them: `npm run test:packages`. */
export default defineConfig({
  test: {
    ...COMMON,
    globalSetup: ['scripts/packaging/pack.ts'],
    include: ['scripts/packaging/**/*.test.ts'],
    // These tests spend much of their time waiting for installs and child processes.
    maxWorkers: 3,
    testTimeout: 120_000,
    hookTimeout: 240_000,
  },
});
