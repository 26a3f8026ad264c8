// The tasks behind `npm run bench`, `proof`, `simulate` and `generate`; scripts/run.mjs runs them.

/**
 * @typedef {object} Task
 * @property {string} summary One line for the list of choices.
 * @property {readonly (readonly string[])[]} before Preparation; each step is arguments of `node`.
 * @property {readonly string[]} command Arguments of `node`; the user's arguments follow them.
 * @property {{ suite: string, filters: readonly string[] }} [tests] The test files that it runs.
 */

const BUILD = ['scripts/prepare.mjs'];
const BUNDLE = ['scripts/prepare.mjs', '--one-piece'];
const INSTALL_PACKAGE = ['packages/testbed/dist/install-main.js'];
const FOR_TESTS = [BUNDLE, INSTALL_PACKAGE];

const VITEST = ['node_modules/vitest/vitest.mjs', 'run'];
const VITEST_WITH_IMAGE = ['scripts/proof-container.mjs'];

const compile = (project) => ['node_modules/typescript/bin/tsc', '-p', project];
const testTools = (name) => compile(`packages/${name}/test/tsconfig.tools.json`);

/** @returns {Task} */
const task = (summary, before, ...command) => ({ summary, before, command });

/**
 * Runs the files of a suite of scripts/suites.ts whose paths contain a filter, or all.
 * @returns {Task}
 */
const tests = (summary, before, runner, suite, ...filters) => ({
  ...task(summary, before, ...runner, '--mode', suite, ...filters),
  tests: { suite, filters },
});

/** @type {Readonly<Record<string, Readonly<Record<string, Task>>>>} */
const GROUPS = {
  bench: {
    throughput: task('reads and writes, compared with ZooKeeper', [BUNDLE], 'bench/dist/run.js'),
    failover: task('failover time for each kind of fault', [BUNDLE], 'bench/dist/failover/run.js'),
    gray: task('cut and lossy links, and slow leaders', [BUNDLE], 'bench/dist/gray/run.js'),
    alarms: task('false alarms of a healthy cluster', [BUNDLE], 'bench/dist/alarms/run.js'),
    locks: task('locks, compared with other systems', [BUNDLE], 'bench/dist/locks/run.js'),
    clients: task('our client and node-zookeeper-client', [BUNDLE], 'bench/dist/clients/run.js'),
    size: task('memory, restarts and pauses of a large tree', [BUNDLE], 'bench/dist/size/run.js'),
    repair: task('time until a wiped node votes again', [BUNDLE], 'bench/dist/repair/run.js'),
    'warm-up': task('writes just after startup', [BUNDLE], 'bench/dist/warm-up/run.js'),
    app: task('replicas that use joinCluster', [BUNDLE], 'bench/dist/app/run.js'),
    library: task('writes to an embedded cluster', [BUILD], 'bench/dist/library/run.js'),
    queues: task('background jobs, compared with BullMQ', [BUNDLE], 'bench/dist/queues/run.js'),
    control: task('a website under faults, beside BullMQ', [BUNDLE], 'bench/dist/control/run.js'),
    sqlite: task(
      'replicated SQLite, compared with PostgreSQL',
      [BUNDLE],
      'bench/dist/sqlite/run.js',
    ),
    witness: task('two replicas and a witness', [BUILD], 'bench/dist/witness/run.js'),
    groups: task('cost and failover of many groups', [BUILD], 'bench/dist/groups/run.js'),
    run: task('a program under "bellwether run"', [BUNDLE], 'bench/dist/supervisor/run.js'),
    'run-data': task(
      'a program and its folder under "bellwether run --data"',
      [BUNDLE],
      'bench/dist/supervisor/data/run.js',
    ),
  },
  proof: {
    integration: tests(
      'the tests that every CI run adds to npm test',
      FOR_TESTS,
      VITEST,
      'integration',
    ),
    long: tests('the long tests, which CI runs in slices', FOR_TESTS, VITEST, 'long'),
    interop: tests(
      'third-party clients and their test suites, where installed',
      [BUNDLE, INSTALL_PACKAGE],
      VITEST,
      'interop',
    ),
    packages: tests(
      'the installed package in empty projects, bundlers and frameworks',
      [BUILD],
      VITEST,
      'packages',
    ),
    browser: tests(
      'the dashboard, playground and examples in Chromium',
      [BUNDLE],
      VITEST,
      'browser',
    ),
    crosscheck: task(
      'the same random requests to Bellwether and ZooKeeper',
      [BUILD],
      'interop/crosscheck/dist/run.js',
    ),
    fuzz: task(
      'damaged frames, files and settings',
      [BUILD, testTools('bellwether')],
      'packages/bellwether/test/dist/test/fuzz/main.js',
    ),
    mutants: task(
      'checks that the simulator finds known bugs',
      [BUILD, testTools('simulator')],
      'packages/simulator/test/dist/mutants/main.js',
    ),
    model: task("the witness's protocol, exhaustively (Spin, gcc)", [], 'scripts/proof-model.mjs'),
    storage: task('power cuts and flipped bits', [BUILD], 'scripts/proof-storage.mjs'),
    chaos: task('real nodes under real faults (Linux, root)', [BUILD], 'chaos/dist/run.js'),
    replicas: task(
      'an application through rollouts, outages and faults (Linux, root)',
      [BUILD],
      'chaos/dist/replicas/run.js',
    ),
    bank: task(
      'transfers in replicated SQLite under real faults (Linux, root)',
      [BUILD],
      'chaos/dist/bank/run.js',
    ),
    runaway: task(
      'runaway clients against servers with capped memory (Linux, root)',
      [BUILD],
      'chaos/dist/runaway/run.js',
    ),
    soak: task(
      "the client's recipes while processes are killed and frozen",
      [BUILD, testTools('client')],
      'packages/client/test/dist/test/soak/main.js',
    ),
    upgrade: tests(
      'a rolling upgrade from the previous commit, or from EARLIER',
      [BUNDLE],
      VITEST,
      'deploy',
      'two-versions',
    ),
    lifecycle: tests(
      'one cluster through upgrade, failures, resizing and restore (Linux, root)',
      [BUILD],
      VITEST,
      'deploy',
      'lifecycle',
    ),
    container: tests(
      'a failover among three containers (Linux, root, buildah)',
      [BUILD],
      VITEST_WITH_IMAGE,
      'long',
      'interop/containers',
    ),
    chart: tests(
      'the Helm chart and the manifests of "run" (.ci/deploy installs the tools)',
      [BUILD],
      VITEST_WITH_IMAGE,
      'deploy',
      'deploy/chart-',
      'deploy/run-manifests',
    ),
  },
  simulate: {
    cluster: task('a cluster under simulated faults', [BUILD], 'packages/simulator/dist/cli.js'),
    recipes: task(
      "the client's recipes under simulated faults",
      [BUILD, compile('packages/simulator/test/recipes')],
      'packages/simulator/test/dist/with-sources/test/recipes/main.js',
    ),
  },
  generate: {
    api: task('the API reference in docs/api', [BUILD], 'scripts/dist/api/write.js'),
    playground: task('the playground, in docs/playground', [BUILD], 'scripts/docs-playground.mjs'),
    golden: task(
      'golden captures of the wire protocol',
      [BUILD, testTools('bellwether')],
      'packages/bellwether/test/dist/test/golden/record.js',
    ),
    'zookeeper-files': task(
      'test data written by Apache ZooKeeper',
      [BUILD, testTools('bellwether')],
      'packages/bellwether/test/dist/test/moving/record-files.js',
    ),
  },
};

/** @public For scripts/verify.ts. */
export const PROOFS = GROUPS.proof;

/**
 * The task that runs when no name is given.
 * @type {Readonly<Record<string, string | undefined>>}
 */
const DEFAULTS = { bench: 'throughput', simulate: 'cluster' };

/**
 * Finds the task for `npm run GROUP -- WORDS`; returns undefined if the name is unknown or missing.
 * @param {string} group
 * @param {readonly string[]} words
 * @returns {{ name: string, task: Task, args: readonly string[] } | undefined}
 */
export function chooseTask(group, words) {
  const isNamed = words.length > 0 && !words[0].startsWith('-');
  const name = isNamed ? words[0] : DEFAULTS[group];
  if (name === undefined || !Object.hasOwn(GROUPS[group] ?? {}, name)) return undefined;
  return { name, task: GROUPS[group][name], args: isNamed ? words.slice(1) : words };
}

/** @param {string} group */
export function listTasks(group) {
  const width = Math.max(...Object.keys(GROUPS[group]).map((name) => name.length));
  const lines = Object.entries(GROUPS[group]).map(
    ([name, { summary }]) =>
      `  ${name.padEnd(width)}  ${summary}${name === DEFAULTS[group] ? ' (default)' : ''}`,
  );
  const name = DEFAULTS[group] === undefined ? 'NAME' : '[NAME]';
  return [`usage: npm run ${group} -- ${name} [arguments]`, '', ...lines, ''].join('\n');
}
