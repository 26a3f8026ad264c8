import { defineConfig } from 'vitest/config';
import { COMMON } from './vitest.common.config.ts';

/** The proofs of deployments: `npm run proof -- chart`, `upgrade` and `lifecycle`. */
export default defineConfig({
  test: {
    ...COMMON,
    include: ['packages/bellwether/test/{deploy,lifecycle}/*.proof.ts'],
    maxWorkers: 1,
    // Each step of a proof begins where the one before has ended.
    bail: 1,
    reporters: ['verbose'],
    testTimeout: 400_000,
    hookTimeout: 600_000,
  },
});
