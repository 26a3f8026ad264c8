import { parseArgs } from 'node:util';

/** An invalid argument; only the message is shown. */
export class UsageError extends Error {}

export interface Options {
  readonly seed: number;
  /** The minimum number of random operations. */
  readonly operations: number;
  /** The number of the first round, so that a run can continue an earlier one. */
  readonly firstRound: number;
  /** Only this round, where given. */
  readonly round: number | undefined;
  readonly steps: number;
  readonly sessions: number;
  readonly nodes: number;
  readonly zooKeeperNodes: number;
  readonly firstPort: number;
  /** When to run the scripted rounds: before the random ones, alone, or never. */
  readonly scripts: 'first' | 'only' | 'none';
  /** A JSON file of steps to run instead. */
  readonly replayFile: string | undefined;
  /** A ZooKeeper data directory from which both systems start. */
  readonly importedDirectory: string | undefined;
  /** The file for the steps that reproduce a difference. */
  readonly outFile: string;
  readonly keepsGoing: boolean;
  readonly shrinks: boolean;
  readonly showsCoverage: boolean;
}

export const USAGE = `Sends the same requests to Bellwether and to Apache ZooKeeper and compares
every answer.

usage: npm run proof -- crosscheck [options]
  --operations N       random operations, in rounds (default 10000)
  --seed N             seed of the random operations (default 1)
  --first-round N      begin with this round of the seed (default 0)
  --round N            only this round of the seed: replays it
  --steps N            steps in a round (default 400)
  --sessions N         sessions in a round (default 6)
  --nodes N            Bellwether servers (default 3)
  --zookeeper-nodes N  ZooKeeper servers (default 1)
  --first-port N       ports are taken from here on (default 24000)
  --scripts WHEN       the scripted rounds: first, only, none (default first)
  --replay FILE        run the steps in FILE instead
  --import DIR         start both from this ZooKeeper data directory, and compare its tree first
  --out FILE           write the steps that show a difference there (default crosscheck.json)
  --keep-going         count differences instead of stopping at the first
  --no-shrink          show a difference as it was found
  --coverage           count how each operation was answered
  --differences        list the known, intended differences
  --help               this text

ZooKeeper needs java in the PATH and a jar: $ZOOKEEPER_CLASSPATH, or
/usr/share/java/zookeeper.jar. The exit code is 0 without differences, 1 with some, 3 when
something is missing.`;

const DEFINITIONS = {
  operations: { type: 'string', default: '10000' },
  seed: { type: 'string', default: '1' },
  'first-round': { type: 'string', default: '0' },
  round: { type: 'string' },
  steps: { type: 'string', default: '400' },
  sessions: { type: 'string', default: '6' },
  nodes: { type: 'string', default: '3' },
  'zookeeper-nodes': { type: 'string', default: '1' },
  'first-port': { type: 'string', default: '24000' },
  scripts: { type: 'string', default: 'first' },
  replay: { type: 'string' },
  import: { type: 'string' },
  out: { type: 'string', default: 'crosscheck.json' },
  'keep-going': { type: 'boolean', default: false },
  'no-shrink': { type: 'boolean', default: false },
  coverage: { type: 'boolean', default: false },
  differences: { type: 'boolean', default: false },
  help: { type: 'boolean', short: 'h', default: false },
} as const;

/** Returns the options, or a keyword for --help and --differences. @throws UsageError */
export function parseOptions(args: readonly string[]): Options | 'help' | 'differences' {
  const values = parse(args);
  if (values.help) return 'help';
  if (values.differences) return 'differences';
  const { scripts, round } = values;
  if (scripts !== 'first' && scripts !== 'only' && scripts !== 'none') {
    throw new UsageError(`--scripts must be first, only or none, not "${scripts}"`);
  }
  return {
    seed: parseNumber('--seed', values.seed, 0, 2 ** 32 - 1),
    operations: parseNumber('--operations', values.operations, 0, 1e9),
    firstRound: parseNumber('--first-round', values['first-round'], 0, 1e9),
    round: round === undefined ? undefined : parseNumber('--round', round, 0, 1e9),
    steps: parseNumber('--steps', values.steps, 1, 100_000),
    sessions: parseNumber('--sessions', values.sessions, 1, 100),
    nodes: parseNumber('--nodes', values.nodes, 1, 7),
    zooKeeperNodes: parseNumber('--zookeeper-nodes', values['zookeeper-nodes'], 1, 7),
    firstPort: parseNumber('--first-port', values['first-port'], 1024, 65_000),
    scripts,
    replayFile: values.replay,
    importedDirectory: values.import,
    outFile: values.out,
    keepsGoing: values['keep-going'],
    shrinks: !values['no-shrink'],
    showsCoverage: values.coverage,
  };
}

function parse(args: readonly string[]) {
  try {
    return parseArgs({ args: [...args], options: DEFINITIONS, allowPositionals: false }).values;
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

function parseNumber(option: string, text: string, min: number, max: number): number {
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= min && value <= max) return value;
  throw new UsageError(`${option} must be a whole number from ${min} to ${max}, not "${text}"`);
}
