// `--mode` selects a suite of scripts/suites.ts. Without it, any test file can be named.
import { defineConfig, type TestUserConfig } from 'vitest/config';
import {
  APP_OBJECTS,
  FAILOVERS,
  findFiles,
  findSuites,
  ISOLATED,
  TESTS,
  without,
} from './scripts/suites.ts';

const ROOT = import.meta.dirname;

const COMMON: TestUserConfig = {
  pool: 'forks',
  // These only end a hang. On a slow, busy machine, some tests compute for 20 s.
  testTimeout: 60_000,
  hookTimeout: 60_000,
  teardownTimeout: 5_000,
  // The deadline only ends a wait that would never end; a busy machine can miss vitest's 1 s.
  expect: { poll: { timeout: 15_000 } },
  // Node.js loads and runs the built packages faster than vitest's own loader does.
  server: { deps: { external: [/\/packages\/[^/]+\/dist\//] } },
};

/** The suites that have a setup of their own. */
const PROOFS: Readonly<Record<string, TestUserConfig>> = {
  packages: {
    maxWorkers: 2,
    globalSetup: ['scripts/packaging/pack.ts'],
    testTimeout: 120_000,
    hookTimeout: 240_000,
  },
  browser: { maxWorkers: 1 },
  deploy: {
    maxWorkers: 1,
    // Each step of a proof begins where the one before has ended.
    bail: 1,
    reporters: ['verbose'],
    testTimeout: 400_000,
    hookTimeout: 600_000,
  },
};

function projectsFor(mode: string, all: readonly string[], maxWorkers = 2): TestUserConfig {
  const files = without(all, mode === 'quick' ? findFiles(ROOT, FAILOVERS) : []);
  const shared = without(files, findFiles(ROOT, ISOLATED));
  const each: TestUserConfig = {
    ...COMMON,
    setupFiles: ['scripts/test/seed-properties.ts'],
    // Tests provoke warnings on purpose. The events are still emitted.
    execArgv: ['--no-warnings'],
    // Node.js parses that file at every start, which triples the cost of an empty process.
    env: { NODE_EXTRA_CA_CERTS: '' },
  };
  const embedded: TestUserConfig = {
    ...each,
    name: 'embedded',
    include: mode === 'integration' ? APP_OBJECTS : [],
    isolate: false,
    env: { ...each.env, TEST_APP_BACKEND: 'embedded' },
  };
  // Each keeps both cores busy, so together they would starve each other's failover.
  const failovers: TestUserConfig = {
    ...each,
    name: 'failovers',
    include: without(all, files),
    maxWorkers: 1,
    sequence: { groupOrder: 1 },
  };
  return {
    maxWorkers,
    globalSetup: ['scripts/test/use-bundle.ts'],
    projects: [
      { test: { ...each, name: 'shared', include: shared, isolate: false } },
      { test: { ...each, name: 'isolated', include: without(files, shared) } },
      { test: embedded },
      { test: failovers },
    ],
  };
}

// vitest requires a default export.
export default defineConfig(({ mode }) => {
  if (mode === 'test') return { test: { ...COMMON, ...projectsFor(mode, findFiles(ROOT, TESTS)) } };
  const suites = findSuites(ROOT);
  const files = suites.get(mode);
  if (files === undefined) {
    throw new Error(`unknown suite "${mode}": choose one of ${[...suites.keys()].join(', ')}`);
  }
  // Tests wait for a third of their time, which a third worker fills on two cores. The long ones
  // keep the cores busy with several processes each.
  const workers = mode === 'long' || mode === 'interop' ? 2 : 3;
  const own =
    mode in PROOFS ? { ...PROOFS[mode], include: [...files] } : projectsFor(mode, files, workers);
  return { test: { ...COMMON, reporters: ['./scripts/test/reporter.ts'], ...own } };
});
