// Assigns the test files to suites. `vitest run --mode SUITE` runs one; CONTRIBUTING.md says which
// suite a new test belongs in.
import { globSync } from 'tinyglobby';

/** Patterns for test files of a package, named by their paths below its `test/`, without the ending. */
function tests(packageName: string, names: string): string[] {
  const list = names.trim().split(/\s+/);
  return list.map((name) => `packages/${packageName}/test/${name}.test.ts`);
}

/** The tests that need no setup of their own. Each is quick unless a list below names it. */
export const TESTS = [
  '{packages/*,examples/*,bench,chaos,scripts,interop/crosscheck}/test/**/*.test.ts',
];

/** Pure logic, a part of the quick tests. */
const UNIT = [
  'packages/{availability,coordination,protocol,raft,zookeeper-files}/test/**/*.test.ts',
  ...tests('bellwether', 'config/* health/* metrics/* report/* run/tunnel'),
  ...tests('client', 'recipes/* session/*'),
  ...tests('cluster', 'detection/*'),
  ...tests('dashboard', 'unit/*'),
];

/** One for each product: it kills the process of a leader. These are quick tests at any cost. */
export const FAILOVERS = [
  'examples/kv-http/test/kv-http.test.ts',
  ...tests('bellwether', 'app/crashes interop/failover'),
  ...tests('sqlite', 'sql/kills'),
];

/** Every CI run has these after `npm test`, unless FAILOVERS or LONG names them. */
const INTEGRATION = [
  'examples/*/test/*.test.ts',
  ...tests('availability', 'cluster-chain'),
  ...tests(
    'bellwether',
    `app/clocks app/cron app/data-directory app/handler app/join-cluster app/map app/node/*
     app/queues/failures app/queues/keys app/queues/memory-quota app/queues/putting app/queues/work
     app/busy-locks app/deadlocks app/lost-replies app/many-objects
     app/quota app/shutdown app/singleton cli/user-paths dashboard/queues deploy/*
     dev/dev-cluster discovery/waiting docs/availability docs/durable-state docs/embedding
     docs/pages docs/rollback docs/shutdown docs/sqlite docs/start-* e2e/* interop/**/* moving/backup
     moving/import node/* plan/plan run/alone run/data run/data-backups run/data-mounts
     run/data-safety run/direct-clients run/links-out
     run/forwarding run/moves run/processes run/remote-clients server/backup-schedule
     security/both-port security/check-keys security/renewed-keys
     security/renewal-check server/limits server/long-replies server/session-model testing/*
     security/following-keys witnesses/options`,
  ),
  ...tests('client', 'servers/*'),
  ...tests('folder', 'moves property silent-writes writers'),
  ...tests(
    'cluster',
    `backup/damage backup/mount-process cluster durable/backups durable/replicas durable/restart embedding/divergence
     embedding/engines
     embedding/failures embedding/frozen embedding/leading embedding/outcomes embedding/restart
     embedding/snapshot-check embedding/tls embedding/versions formation/discovery
     groups/cluster-host groups/copy-gate groups/lost-disks groups/member-changes groups/single-host groups/warm-up
     groups/slow-link groups/wrong-address
     membership-change
     peer-tls repair/damaged-files repair/full-disk repair/new-cluster repair/lost-files
     repair/grown-cluster repair/old-disks repair/rebuild silence-watch tcp-transport`,
  ),
  ...tests('coordination', 'watch-cost'),
  ...tests('dashboard', 'playground/stories'),
  ...tests(
    'simulator',
    `cluster-time disks faulty-parts folder formation groups running-repairs seeds-3 shrink witness`,
  ),
  ...tests(
    'sqlite',
    `cluster/* node/database node/import-backup node/repair node/temporary-files node/variables
     sql/property`,
  ),
  ...tests('storage', 'crash file-guard log-place model shared-log torn-tail'),
  ...tests('testbed', 'node-faults'),
];

/** A slice of .ci/run or .ci/deploy must name each of these. */
const LONG = [
  'chaos/test/mutants.test.ts',
  'examples/{redis-cache,service-discovery,sharded-store,shop}/test/*.test.ts',
  ...tests(
    'bellwether',
    `app/containment/* app/memory/* app/node/predecessors app/placement/*
     cli/simulate discovery/kubernetes-recovery docs/compose docs/operators docs/recovery
     e2e/measure
     e2e/security-matrix fuzz/* interop/agents interop/apache-* interop/backup interop/bad-links
     interop/c-client interop/consolidation interop/containers interop/curator interop/discovery
     interop/haproxy interop/hostile-clients interop/ids-from-0 interop/java-leader-election
     interop/kafka* interop/kazoo-suite interop/leader-placement interop/monitoring/prometheus
     interop/moving* interop/point-in-time interop/recipe-commands interop/relayed-link
     interop/renewal interop/rolling-restart interop/sasl-clients interop/scheduled-backups
     interop/slow-disks interop/spreading interop/stronger-digest interop/systemd
     interop/takeover/* interop/tls-clients interop/tls-switch interop/two-processes
     interop/whole-cluster interop/zkcli moving/import-groups takeover/takeover
     e2e/backup-disasters e2e/hung-backup-mount run/containment run/lagging run/long-start
     run/slow-link run/applications/* run/proof/* witnesses/real-*`,
  ),
  ...tests('client', 'servers/curator'),
  ...tests('cluster', 'backup/library witness/nodes'),
  ...tests(
    'simulator',
    `cut-links disasters failover-causes failover-reports leader-placement machine/*
     partial-failures recipes/* seeds-5 slow-conditions witness-table`,
  ),
  ...tests('sqlite', 'orms/*'),
  ...tests('storage', 'crash-exhaustive'),
  ...tests('testbed', 'network slowness'),
];

/** The integration suite also runs these on three embedded replicas, as the project `embedded`. */
export const APP_OBJECTS = tests(
  'bellwether',
  `app/app app/counting app/cron app/map app/singleton app/stores
   app/many-objects app/queues/failures app/queues/keys app/queues/putting app/queues/work`,
);

/** These have bounds on the time of a failover, which a third party's test suite would disturb. */
const NOT_INTEROP = tests('bellwether', 'interop/crash-all interop/failover interop/graceful-stop');

/**
 * Test files share a process and its modules, because starting one and loading them takes longer
 * than most tests. These get a process each: they replace modules, or change or measure what belongs
 * to the whole process, such as its environment, timers, umask, threads or name cache.
 */
export const ISOLATED = [
  'chaos/test/mutants.test.ts',
  ...tests('basics', 'names timers'),
  ...tests(
    'bellwether',
    `cli/keys cli/server-option condition/systemd config/secured-ensembles dev/screen discovery/* docs/pages
     e2e/private-files e2e/security-matrix e2e/tls fuzz/* interop/bad-links interop/containers
     interop/discovery interop/single-server log/logger node/*
     run/idle-connections run/last-responses run/tcp-stop security/peer-port server/failed-reports
     server/report-costs testing/*`,
  ),
  ...tests('bellwether', 'app/node/diverged-databases witnesses/options'),
  ...tests('client', 'name-servers node-runtime'),
  ...tests(
    'cluster',
    `embedding/divergence embedding/failures embedding/holds embedding/leading
     embedding/restart-by-name embedding/snapshot-check embedding/waiting io-thread
     moved-peers news peer-tls snapshot-pace tcp-transport`,
  ),
  ...tests('coordination', 'watch-cost znodes-limit'),
  ...tests('sqlite', 'node/checks node/variables'),
  ...tests('testbed', 'network'),
];

/** `npm run verify` checks that each of these matches a file. */
export const PATTERNS = [
  UNIT,
  FAILOVERS,
  INTEGRATION,
  LONG,
  APP_OBJECTS,
  NOT_INTEROP,
  ISOLATED,
].flat();

/** The files of each suite, relative to the repository's root. */
export type Suites = ReadonlyMap<string, readonly string[]>;

export function findFiles(root: string, patterns: readonly string[]): string[] {
  const ignore = ['**/{node_modules,dist,testdata}/**'];
  return globSync(patterns, { cwd: root, ignore }).sort();
}

export function without(files: readonly string[], others: readonly string[]): string[] {
  return files.filter((file) => !others.includes(file));
}

/** `quick`, `integration` and `long` partition TESTS. */
export function findSuites(root: string): Suites {
  const find = (...patterns: readonly string[]): string[] => findFiles(root, patterns);
  const integration = without(find(...INTEGRATION), find(...FAILOVERS, ...LONG));
  const long = find(...LONG);
  const quick = without(find(...TESTS), [...integration, ...long]);
  return new Map([
    ['quick', quick],
    ['integration', integration],
    ['long', long],
    ['unit', without(find(...UNIT), find(...ISOLATED, ...INTEGRATION))],
    ['interop', without(find(...tests('bellwether', 'interop/**/*')), find(...NOT_INTEROP))],
    ['packages', find('scripts/packaging/*.test.ts')],
    ['browser', find('packages/dashboard/test/**/*.browser.ts')],
    ['deploy', find('packages/bellwether/test/{deploy,lifecycle}/*.proof.ts')],
  ]);
}
