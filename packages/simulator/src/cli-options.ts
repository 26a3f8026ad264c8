import { availableParallelism } from 'node:os';
import { ALL_FAULTS } from './nemesis/nemesis.ts';
import { ALL_APPLICATIONS } from './applications.ts';
import type { SimulationOptions } from './simulate.ts';

type ApplicationName = keyof typeof ALL_APPLICATIONS;

/** The parsed command line. */
export interface CliOptions {
  readonly firstSeed: number;
  readonly lastSeed: number;
  /** Cluster sizes; each seed runs with each size. */
  readonly nodes: readonly number[];
  /** Real-time limit for the whole campaign; Infinity by default. */
  readonly minutesMax: number;
  readonly application: ApplicationName;
  /** Safety phase length of a shrunk run; undefined lets the seed decide. */
  readonly safetyMs: number | undefined;
  readonly clients: number | undefined;
  readonly strikes: readonly number[] | undefined;
  /** Names of the enabled faults; undefined for all. */
  readonly faults: readonly string[] | undefined;
  /** Number of parallel runs. */
  readonly jobs: number;
  readonly shrinks: boolean;
  readonly showsLog: boolean;
}

export const USAGE = `simulate: runs clusters in a deterministic world and checks every step

  --seeds N         seeds 1 to N (default 100), or A..B
  --seed N          one seed
  --minutes M       stop after M minutes
  --nodes 3|5|3,5   voters in the cluster (default 3,5)
  --application A   zookeeper (default), linearizable (zookeeper with linearizable reads), register,
                    groups (registers in several groups on the same nodes),
                    catalogue (groups that are created, moved and removed),
                    links (two groups, which must also make progress while links stay cut),
                    disasters (register, with any number of disks lost),
                    formation (nodes that find each other, through deploys and faults),
                    disks (swapped, rolled-back and cloned disks, with durable state machines),
                    replicas (formation with joinCluster's locks, jobs, maps and queues),
                    witness (register with a witness; use --nodes 2,3), or likewise
                    witness-groups, witness-linearizable, witness-formation, witness-replicas
  --faults A,B,..   only these: ${wrapped(ALL_FAULTS.map(({ name }) => name))}
  --jobs N          parallel runs (default: the number of cores)
  --log             print the event log
  --no-shrink       do not search for a smaller failing run
  --help

To reproduce a shrunk run:
  --safety-ms T     length of the fault phase, in virtual time (default 5000)
  --clients N       number of clients
  --strikes 2,7,..  inject only the faults with these numbers

The same seed always produces the same run. The exit code is 1 if a seed fails.`;

function wrapped(names: readonly string[]): string {
  const lines = [''];
  for (const name of names) {
    if ((lines.at(-1) ?? '').length + name.length > 60) lines.push('');
    lines.push(`${lines.pop() ?? ''} ${name}`);
  }
  return lines.map((line) => line.trim()).join('\n                    ');
}

/** An invalid command line. */
export class UsageError extends Error {}

const DEFAULTS: CliOptions = {
  firstSeed: 1,
  lastSeed: 100,
  nodes: [3, 5],
  minutesMax: Infinity,
  application: 'zookeeper',
  safetyMs: undefined,
  clients: undefined,
  strikes: undefined,
  faults: undefined,
  jobs: availableParallelism(),
  shrinks: true,
  showsLog: false,
};

type Take = (value: string | undefined) => Partial<CliOptions>;

/** Parsers for the options that take a value. */
const WITH_VALUE: Readonly<Record<string, Take>> = {
  '--seed': (value) => parseSeeds('--seed', value, 'one'),
  '--seeds': (value) => parseSeeds('--seeds', value, 'many'),
  '--nodes': (value) => ({ nodes: parseNodes(value) }),
  '--minutes': (value) => ({ minutesMax: parseNumber('--minutes', value) }),
  '--application': (value) => ({ application: parseApplication(value) }),
  '--safety-ms': (value) => ({ safetyMs: parseNumber('--safety-ms', value) }),
  '--clients': (value) => ({ clients: parseNumber('--clients', value) }),
  '--strikes': (value) => ({ strikes: parseStrikes(value) }),
  '--faults': (value) => ({ faults: parseFaults(value) }),
  '--jobs': (value) => ({ jobs: Math.ceil(parseNumber('--jobs', value)) }),
};

const VOTERS_MAX = 9;
/** Where nodes form their own cluster, the further ones are learners. */
const REPLICAS_MAX = 12;

const WITHOUT_VALUE: Readonly<Record<string, Partial<CliOptions>>> = {
  '--log': { showsLog: true },
  '--no-shrink': { shrinks: false },
};

/** Parses the command line. Returns undefined for `--help`, and throws UsageError if invalid. */
export function parseCliOptions(args: readonly string[]): CliOptions | undefined {
  const options: CliOptions = { ...DEFAULTS };
  const rest = [...args];
  for (let name = rest.shift(); name !== undefined; name = rest.shift()) {
    if (name === '--help') return undefined;
    const take = WITH_VALUE[name];
    const given = take === undefined ? WITHOUT_VALUE[name] : take(rest.shift());
    if (given === undefined) throw new UsageError(`unknown option ${name}`);
    Object.assign(options, given);
  }
  if (Math.max(...options.nodes) > VOTERS_MAX && !/formation|replicas/.test(options.application)) {
    throw new UsageError(`--nodes above ${VOTERS_MAX} needs --application formation or replicas`);
  }
  // With --log, parallel runs would interleave their output.
  const runs = (options.lastSeed - options.firstSeed + 1) * options.nodes.length;
  return { ...options, jobs: options.showsLog ? 1 : Math.min(options.jobs, runs) };
}

/** Builds the options of one run. */
export function simulationOptions(
  options: CliOptions,
  seed: number,
  nodes: number,
): SimulationOptions {
  const { application, safetyMs, clients, strikes, showsLog } = options;
  const faults = ALL_FAULTS.filter(({ name }) => options.faults?.includes(name) ?? true);
  return {
    seed,
    nodes,
    faults,
    safetyMs,
    clients,
    strikes,
    application: ALL_APPLICATIONS[application](),
    onLine: showsLog ? (line) => void process.stdout.write(`${line}\n`) : undefined,
  };
}

function parseSeeds(
  name: string,
  value: string | undefined,
  of: 'one' | 'many',
): Pick<CliOptions, 'firstSeed' | 'lastSeed'> {
  const match = /^(\d+)(?:\.\.(\d+))?$/.exec(value ?? '');
  const given = Number(match?.[1]);
  const isCount = of === 'many' && match?.[2] === undefined;
  const firstSeed = isCount ? 1 : given;
  const lastSeed = Number(match?.[2] ?? given);
  if (!Number.isSafeInteger(firstSeed) || !Number.isSafeInteger(lastSeed) || lastSeed < firstSeed) {
    throw new UsageError(`${name} takes a whole number, or A..B: not '${value ?? ''}'`);
  }
  return { firstSeed, lastSeed };
}

function parseNodes(value: string | undefined): readonly number[] {
  const nodes = (value ?? '').split(',').map(Number);
  if (nodes.every((count) => Number.isInteger(count) && count >= 1 && count <= REPLICAS_MAX))
    return nodes;
  throw new UsageError(`--nodes takes numbers from 1 to ${REPLICAS_MAX}: not '${value ?? ''}'`);
}

function parseApplication(value: string | undefined): CliOptions['application'] {
  if (value !== undefined && Object.hasOwn(ALL_APPLICATIONS, value))
    return value as ApplicationName;
  const names = Object.keys(ALL_APPLICATIONS).join(', ');
  throw new UsageError(`--application takes one of ${names}: not '${value ?? ''}'`);
}

function parseNumber(name: string, value: string | undefined): number {
  const number = Number(value);
  if (value !== undefined && number > 0) return number;
  throw new UsageError(`${name} takes a number above 0: not '${value ?? ''}'`);
}

function parseStrikes(value: string | undefined): readonly number[] {
  if (value === 'none') return [];
  const strikes = (value ?? '').split(',').map(Number);
  if (strikes.every((number) => Number.isInteger(number) && number > 0)) return strikes;
  throw new UsageError(`--strikes takes numbers above 0, or none: not '${value ?? ''}'`);
}

function parseFaults(value: string | undefined): readonly string[] {
  const names = (value ?? '').split(',');
  const unknown = names.find((name) => !ALL_FAULTS.some((fault) => fault.name === name));
  if (unknown === undefined) return names;
  throw new UsageError(`--faults: unknown fault '${unknown}'`);
}
