import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { TRAIT_NAMES, TRAITS, type Trait } from '@bellwether/testbed';
import { FAULTS_MS, NODES, ROUNDS_PER_CLUSTER } from './limits.ts';
import { FAULT_NAMES, FAULTS, type FaultName } from './nemesis/fault-names.ts';

/** An invalid command line. */
export class UsageError extends Error {}

export interface ChaosOptions {
  readonly minutes: number;
  /** Length of each round's fault phase. */
  readonly roundMs: number;
  readonly seed: number;
  readonly nodes: number;
  readonly faults: readonly FaultName[];
  /** Each cluster ends with the loss of its majority, and a recovery. */
  readonly losesMajority: boolean;
  /** One cluster runs throughout, and one of its nodes is never restarted. */
  readonly endures: boolean;
  /** The commit with which each cluster starts. */
  readonly from: string | undefined;
  /** The traits of every cluster's environment; undefined draws them per cluster. */
  readonly traits: readonly Trait[] | undefined;
  readonly jsonFile: string | undefined;
  /** The parent of the run's directory. */
  readonly directory: string;
  readonly keep: boolean;
  /** A saved history to check again. */
  readonly judgeFile: string | undefined;
  /** A directory with packages to use instead of this checkout's. */
  readonly packages: string | undefined;
}

const LOST_MAJORITY = 'lostMajority';
const CHOICES = [...FAULT_NAMES, LOST_MAJORITY] as const;

const listOf = (names: readonly FaultName[]): string =>
  names.map((name) => `  ${name.padEnd(14)} ${FAULTS[name].what}`).join('\n');

export const USAGE = `Runs real nodes and clients in separate networks, injects real faults, and checks the
clients' history against the guarantees. Requires Linux and root.

usage: npm run proof -- chaos [options]
  --minutes N       duration; the current round is always finished (default 10)
  --round SECONDS   length of each round's fault phase (default ${FAULTS_MS / 1_000})
  --seed N          seed for environments, faults and workload (default: random)
  --nodes N         from 3 to 9 (default ${NODES})
  --only FAULT,...  only these faults (below)
  --with TRAIT,...  the environment (below), or all, or none (default: random every ${ROUNDS_PER_CLUSTER} rounds)
  --endure          one cluster throughout; one node is never restarted, and must not grow
  --from COMMIT     start with this release, and upgrade node by node
  --data DIR        parent of the run's directory (default ${tmpdir()})
  --keep            always keep that directory (default: only after a failure)
  --json FILE       write the summary to FILE too
  --judge FILE      only check the saved history of an earlier run
  --packages DIR    run the nodes from the built packages in DIR
  --help            this text

Exit code: 0 no failures, 1 failures found, 2 invalid arguments, 77 cannot run on this machine.
The same seed gives the same fault schedule, but not the same run: real processes and networks
are not deterministic.

Faults:
${listOf(FAULT_NAMES)}
  ${LOST_MAJORITY}   after a cluster's last round, a majority is lost and "bellwether recover" is run

Traits of the environment:
${TRAIT_NAMES.map((name) => `  ${name.padEnd(12)} ${TRAITS[name]}`).join('\n')}`;

const DEFINITIONS = {
  minutes: { type: 'string', default: '10' },
  round: { type: 'string', default: String(FAULTS_MS / 1_000) },
  seed: { type: 'string' },
  nodes: { type: 'string', default: String(NODES) },
  only: { type: 'string' },
  with: { type: 'string' },
  endure: { type: 'boolean', default: false },
  from: { type: 'string' },
  data: { type: 'string' },
  keep: { type: 'boolean', default: false },
  json: { type: 'string' },
  judge: { type: 'string' },
  packages: { type: 'string' },
  help: { type: 'boolean', short: 'h', default: false },
} as const;

const SEED_MAX = 2 ** 32;

/** Parses the command line. Returns 'help' for `--help`, and throws UsageError if it is invalid. */
export function parseOptions(args: readonly string[]): ChaosOptions | 'help' {
  const values = parse(args);
  if (values.help) return 'help';
  const chosen: readonly string[] =
    values.only === undefined ? CHOICES : select('--only', values.only, CHOICES);
  return {
    minutes: parseNumber('--minutes', values.minutes, 0.05, 10_000),
    roundMs: 1_000 * parseNumber('--round', values.round, 1, 3_600),
    seed: parseSeed(values.seed),
    nodes: parseWhole('--nodes', values.nodes, 3, 9),
    faults: FAULT_NAMES.filter((name) => chosen.includes(name)),
    losesMajority: chosen.includes(LOST_MAJORITY),
    endures: values.endure,
    from: values.from,
    traits: selectTraits(values.with),
    jsonFile: values.json === undefined ? undefined : checkParent('--json', values.json),
    directory: checkThere('--data', values.data ?? tmpdir()),
    keep: values.keep,
    judgeFile: values.judge === undefined ? undefined : checkThere('--judge', values.judge),
    packages: values.packages === undefined ? undefined : checkThere('--packages', values.packages),
  };
}

function parse(args: readonly string[]) {
  try {
    return parseArgs({ args: [...args], options: DEFINITIONS, allowPositionals: false }).values;
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

function parseSeed(text: string | undefined): number {
  if (text === undefined) return Math.floor(Math.random() * SEED_MAX);
  return parseWhole('--seed', text, 0, SEED_MAX);
}

function parseWhole(option: string, text: string, min: number, max: number): number {
  if (/^\d+$/.test(text)) return parseNumber(option, text, min, max);
  throw new UsageError(`${option} must be a whole number from ${min} to ${max}, not "${text}"`);
}

function parseNumber(option: string, text: string, min: number, max: number): number {
  const value = Number(text);
  if (/^\d+(\.\d+)?$/.test(text) && value >= min && value <= max) return value;
  throw new UsageError(`${option} must be a number from ${min} to ${max}, not "${text}"`);
}

function selectTraits(text: string | undefined): readonly Trait[] | undefined {
  if (text === undefined) return undefined;
  if (text === 'none') return [];
  return text === 'all' ? TRAIT_NAMES : select('--with', text, TRAIT_NAMES);
}

function select<Name extends string>(option: string, text: string, names: readonly Name[]): Name[] {
  return text.split(',').map((name) => {
    const found = names.find((each) => each === name.trim());
    if (found !== undefined) return found;
    throw new UsageError(`${option} does not accept "${name}"; choose from ${names.join(', ')}`);
  });
}

function checkThere(option: string, path: string): string {
  if (existsSync(path)) return resolve(path);
  throw new UsageError(`${option}: ${path} does not exist`);
}

function checkParent(option: string, path: string): string {
  checkThere(option, dirname(resolve(path)));
  return resolve(path);
}
