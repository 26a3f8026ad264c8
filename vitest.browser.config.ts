import { defineConfig } from 'vitest/config';
import { COMMON } from './vitest.common.config.ts';

/** The pages in a real Chromium, against real nodes: `npm run proof -- browser`. */
export default defineConfig({
  test: {
    ...COMMON,
    include: ['packages/dashboard/test/**/*.browser.ts'],
    globalSetup: ['packages/dashboard/test/browser/chromium.ts'],
    maxWorkers: 1,
    testTimeout: 20_000,
    hookTimeout: 40_000,
  },
});
