import { tmpdir } from 'node:os';
import { parseArgs } from 'node:util';
import { checkDirectory, checkJsonFile, parseNumber, splitList, UsageError } from '../options.ts';
import { FAULTS, type FaultName } from './faults.ts';
import { LINK_CASES, type LinkCaseName } from './link-cases.ts';
import type { FailoverSystemName } from './systems.ts';

export interface FailoverOptions {
  readonly rounds: number;
  /** Clusters per system. Systems take turns, and each cluster runs all rounds. */
  readonly clusters: number;
  /** Another checkout to compare with. */
  readonly against: string | undefined;
  readonly cases: readonly CaseName[];
  readonly systems: readonly FailoverSystemName[];
  /** Znodes of 100 bytes in the tree. */
  readonly znodes: number;
  /** Writes that other clients keep in flight through the surviving servers. */
  readonly load: number;
  /** Duration of the "load" case. */
  readonly minutes: number;
  /** Use TLS between the servers. */
  readonly tls: boolean;
  readonly jsonFile: string | undefined;
  /** The section of docs/performance.md to replace. */
  readonly part: string | undefined;
  readonly dataDirectory: string;
}

export type CaseName = FaultName | LinkCaseName | 'load';

const SYSTEMS: readonly FailoverSystemName[] = ['bellwether', 'zookeeper', 'etcd'];
const CASES: readonly CaseName[] = [
  ...FAULTS.map(({ name }) => name),
  ...LINK_CASES.map(({ name }) => name),
  'load',
];

export const FAILOVER_USAGE = `Repeatedly fails the leader of a 3-node cluster, and measures the longest time between two
acknowledged writes of a client of another server. Apache ZooKeeper and etcd are measured too if
they are installed. The link, node and load cases count leader changes; there should be none.

usage: npm run bench -- failover [options]
  --rounds N        of each case (default 5)
  --clusters N      repeat on N new clusters of each system, in turn (default 1)
  --against DIR     measure another checkout too
  --only CASE,...   of: ${CASES.slice(0, FAULTS.length).join(', ')},
                    ${LINK_CASES.slice(0, 4)
                      .map(({ name }) => name)
                      .join(', ')},
                    ${LINK_CASES.slice(4)
                      .map(({ name }) => name)
                      .join(', ')}, load;
                    "link" selects all with that prefix
  --system NAME,... of: ${SYSTEMS.join(', ')} (default: all)
  --znodes N        create N znodes of 100 bytes first (default 0)
  --minutes N       how long the case "load" lasts (default 1)
  --load N          other clients keep N more writes in flight meanwhile (default 0)
  --tls             use TLS between the servers (needs openssl; skips etcd)
  --data DIR        where the servers' temporary directories are made (default ${tmpdir()})
  --json FILE       write every round to FILE too
  --write PART      write the tables into that section of docs/performance.md
  --help            this text

  kill       kill -9 of the main process       crash     kill -9 of all the server's processes
  freeze     kill -STOP                        stop      SIGTERM
  cut        all packets dropped               mute      outgoing packets dropped
  deaf       incoming packets dropped          transfer  the system's leadership transfer
  disk       writes never return               service   the main thread spins
  nothing    no fault: the machine's noise     load      30 clients at full speed, and a busy loop

cut, mute, deaf, link-... and node-... need Linux and root. disk and service are for Bellwether only.
A round takes 2 to 5 seconds; 10 for a link or node case, and 20 for a frozen ZooKeeper.`;

const DEFINITIONS = {
  rounds: { type: 'string', default: '5' },
  clusters: { type: 'string', default: '1' },
  against: { type: 'string' },
  only: { type: 'string' },
  system: { type: 'string' },
  znodes: { type: 'string', default: '0' },
  load: { type: 'string', default: '0' },
  minutes: { type: 'string', default: '1' },
  tls: { type: 'boolean', default: false },
  data: { type: 'string' },
  json: { type: 'string' },
  write: { type: 'string' },
  help: { type: 'boolean', short: 'h', default: false },
} as const;

/**
 * @returns 'help' for --help
 * @throws UsageError naming the option and its valid values
 */
export function parseFailoverOptions(args: readonly string[]): FailoverOptions | 'help' {
  const values = parse(args);
  if (values.help) return 'help';
  const clusters = parseNumber('--clusters', values.clusters, 1, 1_000);
  const cases = selectCases(values.only);
  if (clusters > 1 && cases.includes('load')) {
    throw new UsageError('the case "load" has one cluster: with --clusters, name others by --only');
  }
  return {
    rounds: parseNumber('--rounds', values.rounds, 1, 10_000),
    clusters,
    against: values.against,
    cases,
    systems: select('--system', SYSTEMS, values.system),
    znodes: parseNumber('--znodes', values.znodes, 0, 10_000_000),
    load: parseNumber('--load', values.load, 0, 10_000),
    minutes: parseNumber('--minutes', values.minutes, 1, 1_440),
    tls: values.tls,
    jsonFile: values.json === undefined ? undefined : checkJsonFile(values.json),
    part: values.write,
    dataDirectory: checkDirectory('--data', values.data ?? tmpdir()),
  };
}

function parse(args: readonly string[]) {
  try {
    return parseArgs({ args: [...args], options: DEFINITIONS, allowPositionals: false }).values;
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

/** Selects cases by name, or by a prefix such as "link". */
function selectCases(only: string | undefined): readonly CaseName[] {
  if (only === undefined) return CASES;
  const wanted = splitList(only);
  const isMeant = (name: CaseName, word: string): boolean =>
    name === word || name.startsWith(`${word}-`);
  const unknown = wanted.find((word) => !CASES.some((name) => isMeant(name, word)));
  if (unknown !== undefined) {
    throw new UsageError(`--only: unknown value "${unknown}"; expected one of ${CASES.join(', ')}`);
  }
  return CASES.filter((name) => wanted.some((word) => isMeant(name, word)));
}

function select<Name extends string>(
  option: string,
  known: readonly Name[],
  text: string | undefined,
): readonly Name[] {
  if (text === undefined) return known;
  return splitList(text).map((name) => {
    const found = known.find((each) => each === name);
    if (found !== undefined) return found;
    throw new UsageError(`${option}: unknown value "${name}"; expected one of ${known.join(', ')}`);
  });
}
