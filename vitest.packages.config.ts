import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { COMMON } from './vitest.common.config.ts';

const LONGEST = /\/(repository|tools)\.test\.ts$/;

/** Starts the longest files first, so that both workers finish at about the same time. */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => Number(!LONGEST.test(moduleId));
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
  }
}

/** The packages as npm would publish them: `npm run proof -- packages`. */
export default defineConfig({
  test: {
    ...COMMON,
    globalSetup: ['scripts/packaging/pack.ts'],
    include: ['scripts/packaging/**/*.test.ts'],
    maxWorkers: 2,
    sequence: { sequencer: LongestFirst },
    testTimeout: 120_000,
    hookTimeout: 240_000,
  },
});
