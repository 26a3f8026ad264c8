import { readdirSync, readFileSync, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { findFreePorts, ServerProcess } from '@bellwether/testbed';
import { builtFile, type Checkout } from '../checkout.ts';
import { residentMb } from '../size/measure.ts';
import { formatTable, whole } from '../table.ts';
import { modeOf, type Replica, withReplicaCount } from './replicas.ts';

/** V8 returns the garbage of the start some seconds after it. */
const SETTLE_MS = 20_000;
const MEASURE_MS = 15_000;

const HEAD = [
  'idle',
  'resident MB',
  '% of a core',
  'wake-ups/s: main',
  'other threads',
  'writes/s',
  'sockets',
];

/** What each replica may have besides its singleton. */
export const IDLE_EXTRAS = ['queue', 'database'] as const;

/** The processes of each row, which shows their mean. */
type Rows = Readonly<Record<string, readonly { readonly pid: number | undefined }[]>>;

/** The cost of replicas that do nothing, beside that of bare Node.js. Checkouts run side by side. */
export async function measureIdle(
  checkouts: readonly Checkout[],
  counts: readonly number[],
  extras: readonly string[],
): Promise<string> {
  const floor = measureFloor();
  const rows: string[][] = [];
  for (const count of counts) {
    const runs = checkouts.map((checkout, at) => {
      const name = `of ${count}${at === 0 ? '' : `, ${checkout.name}`}`;
      const body = async (all: readonly Replica[]): Promise<string[][]> => {
        await Promise.all(all.map((replica) => declare(replica, extras, checkout)));
        await sleep(SETTLE_MS);
        const modes = await Promise.all(all.map(modeOf));
        const inMode = (mode: string) => all.filter((_, index) => modes[index] === mode);
        return measure({
          [`leader ${name}`]: inMode('leader'),
          [`follower ${name}`]: inMode('follower'),
          ...(modes.includes('observer') && { [`learner ${name}`]: inMode('observer') }),
        });
      };
      return withReplicaCount(
        count,
        body,
        extras.includes('database') ? { dataDir: 'data' } : {},
        checkout,
      );
    });
    rows.push(...(await Promise.all(runs)).flat());
  }
  return formatTable([HEAD, ...(await floor), ...rows]);
}

async function declare(
  replica: Replica,
  extras: readonly string[],
  checkout: Checkout,
): Promise<void> {
  await replica.ask('declare');
  if (extras.includes('queue')) await replica.ask('awaitItems');
  if (!extras.includes('database')) return;
  await replica.ask('openDatabase', builtFile(checkout, 'packages/bellwether/bundle/sqlite.js'));
}

async function measureFloor(): Promise<string[][]> {
  const program = fileURLToPath(new URL('idle-floor.js', import.meta.url));
  const port = String(await findFreePorts(1));
  const start = (...args: string[]) => new ServerProcess([process.execPath, ...args]);
  const rows = {
    'empty Node.js process': [start('-e', 'setInterval(() => {}, 1e9)')],
    'only heartbeats: leader': [start(program, 'leader', port)],
    'only heartbeats: follower': [1, 2].map(() => start(program, 'follower', port)),
  };
  const all = Object.values(rows).flat();
  try {
    await sleep(SETTLE_MS);
    return await measure(rows);
  } finally {
    await Promise.all(all.map((one) => one.end('SIGKILL')));
  }
}

async function measure(rows: Rows): Promise<string[][]> {
  const measured = Object.entries(rows).map(async ([name, processes]) => {
    const mean = (read: (pid: number) => number): number =>
      processes.reduce((sum, { pid }) => sum + read(pid!), 0) / processes.length;
    const before = COUNTERS.map(mean);
    await sleep(MEASURE_MS);
    const [cpuNs, ...rates] = COUNTERS.map(
      (read, at) => ((mean(read) - before[at]!) * 1000) / MEASURE_MS,
    );
    return [
      name,
      whole(mean(residentMb)),
      (cpuNs! / 1e7).toFixed(2),
      ...[...rates, mean(socketsOf)].map(whole),
    ];
  });
  return Promise.all(measured);
}

const numberIn = (file: string, pattern: RegExp): number =>
  Number(pattern.exec(readFileSync(file, 'utf8'))?.[1]);

const overThreads = (pid: number, read: (directory: string) => number): number =>
  readdirSync(`/proc/${pid}/task`).reduce((sum, id) => sum + read(`/proc/${pid}/task/${id}`), 0);

const wakeUpsIn = (directory: string): number =>
  numberIn(`${directory}/status`, /^voluntary_ctxt_switches:\s+(\d+)/m);

/** CPU time in ns, the wake-ups, and the writes: each is a packet to a peer or wakes a thread. */
const COUNTERS: readonly ((pid: number) => number)[] = [
  (pid) => overThreads(pid, (thread) => numberIn(`${thread}/schedstat`, /(\d+)/)),
  (pid) => wakeUpsIn(`/proc/${pid}`),
  (pid) => overThreads(pid, wakeUpsIn) - wakeUpsIn(`/proc/${pid}`),
  (pid) => numberIn(`/proc/${pid}/io`, /syscw: (\d+)/),
];

function socketsOf(pid: number): number {
  const isSocket = (fd: string) =>
    statSync(`/proc/${pid}/fd/${fd}`, { throwIfNoEntry: false })?.isSocket();
  return readdirSync(`/proc/${pid}/fd`).filter(isSocket).length;
}
