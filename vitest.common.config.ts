import type { TestUserConfig } from 'vitest/config';

/** Settings shared by all vitest configurations. */
export const COMMON: TestUserConfig = {
  pool: 'forks',
  teardownTimeout: 5_000,
  passWithNoTests: false,
  // The deadline only ends a wait that would never end; a busy machine can miss vitest's 1 s.
  expect: { poll: { timeout: 15_000 } },
  // Node.js loads and runs the built packages faster than vitest's own loader does.
  server: { deps: { external: [/\/packages\/[^/]+\/dist\//] } },
};
