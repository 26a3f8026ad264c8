import { setTimeout as sleep } from 'node:timers/promises';
import {
  findFreePorts,
  nodeProcesses,
  poll,
  ServerProcess,
  signalProcess,
} from '@bellwether/testbed';
import { assert } from '../assert.ts';
import { READY_TIMEOUT_MS } from '../limits.ts';
import { say } from '../program.ts';
import { median } from '../report.ts';
import { formatTable, whole } from '../table.ts';
import { type Member, type Trio, WEB_PROGRAM, whenRunning, withSupervisors } from './trio.ts';
import { Visitor } from './visitor.ts';

/** Traffic before a fault, and after the new program has answered every client. */
const AROUND_MS = 400;
const SHORT_LEASE = '1500ms';

interface Scene {
  readonly trio: Trio;
  readonly active: Member;
  readonly programPid: number;
}

interface Fault {
  readonly name: string;
  /** The signal that the program gets, if its successor has to wait for its end. */
  readonly stop?: 'SIGTERM' | 'SIGKILL';
  readonly inject: (scene: Scene) => Promise<void> | void;
}

const PLANNED: readonly Fault[] = [
  {
    name: 'switchover',
    stop: 'SIGTERM',
    inject: ({ trio, active }) => trio.switchOver(trio.others(active)[0]!),
  },
  { name: 'SIGTERM', stop: 'SIGTERM', inject: ({ active }) => active.process.stop() },
];

export const KILL: Fault = {
  name: 'replica killed',
  inject: ({ active }) => active.process.kill(),
};

const LOST: readonly Fault[] = [
  KILL,
  // All replicas share the program's port, so the guard must be able to kill the program.
  { name: 'replica frozen', inject: ({ active }) => active.process.signal('SIGSTOP', 'main') },
];

const CRASH: Fault = {
  name: 'program killed',
  stop: 'SIGKILL',
  inject: ({ programPid }) => signalProcess(programPid, 'SIGKILL'),
};

/** Each round has a new cluster for each. The crash is last, since a replica remembers it. */
const SERIES = [
  { lease: 'default', flags: [], faults: [...PLANNED, ...LOST, CRASH] },
  { lease: SHORT_LEASE, flags: ['--lease', SHORT_LEASE], faults: LOST },
];

interface Sample {
  readonly gapMs: number;
  /** The program's own stop and start. */
  readonly ownMs: number;
  readonly failedGets: number;
  readonly failedPosts: number;
}

const HEAD = [
  'pause, ms',
  'lease',
  'gap: median',
  'max',
  'program alone',
  'beyond it: median',
  'max',
  'failed: GET',
  'POST',
];

/** The pause that the clients of the standbys see after each fault. */
export async function measurePauses(rounds: number): Promise<string> {
  const samples = SERIES.map(({ faults }) => faults.map((): Sample[] => []));
  for (let round = 1; round <= rounds; round += 1) {
    const role = round % 2 === 1 ? 'leader' : 'follower';
    for (const [at, { lease, flags, faults }] of SERIES.entries()) {
      await withSupervisors(flags, async (trio) => {
        for (const [row, fault] of faults.entries()) {
          const sample = await measureFault(trio, await activate(trio, role), fault);
          samples[at]![row]!.push(sample);
          const times = `${whole(sample.gapMs)} ms, the program alone ${whole(sample.ownMs)} ms`;
          say(`round ${round}, on the ${role}, lease ${lease}, ${fault.name}: ${times}`);
        }
      });
    }
  }
  const rows = SERIES.flatMap(({ lease, faults }, at) =>
    faults.map(({ name }, row) => [name, lease, ...figuresOf(samples[at]![row]!)]),
  );
  return formatTable([HEAD, ...rows], 2);
}

function figuresOf(samples: readonly Sample[]): string[] {
  const spread = (values: readonly number[]) => [median(values), Math.max(...values)];
  return [
    ...spread(samples.map(({ gapMs }) => gapMs)),
    median(samples.map(({ ownMs }) => ownMs)),
    ...spread(samples.map(({ gapMs, ownMs }) => gapMs - ownMs)),
    samples.reduce((sum, { failedGets }) => sum + failedGets, 0),
    samples.reduce((sum, { failedPosts }) => sum + failedPosts, 0),
  ].map(whole);
}

/** Moves the program to a replica with this role. The loss of the leader adds an election. */
export async function activate(trio: Trio, role: 'leader' | 'follower'): Promise<Member> {
  const { leader, active } = await whenRunning(trio);
  if ((active === leader) === (role === 'leader')) return active;
  const next = role === 'leader' ? leader : trio.others(leader)[0]!;
  await trio.switchOver(next);
  return next;
}

export async function measureFault(trio: Trio, active: Member, fault: Fault): Promise<Sample> {
  const ownMs = await timeProgramAlone(fault.stop);
  const visitors = trio
    .others(active)
    .flatMap(({ port }) => [new Visitor(port, 'GET'), new Visitor(port, 'POST')]);
  try {
    const programPid = await nextProgram(visitors, undefined);
    await sleep(AROUND_MS);
    const isOurs = nodeProcesses(active.process.pid!).includes(programPid);
    assert(isOurs, 'the program runs on the active replica');
    // The first answers wait for a tunnel.
    for (const visitor of visitors) visitor.gapMs = 0;
    await Promise.all([
      fault.inject({ trio, active, programPid }),
      nextProgram(visitors, programPid),
    ]);
    await sleep(AROUND_MS);
  } finally {
    for (const visitor of visitors) visitor.stop();
  }
  if (active.process.isPaused) await active.process.kill();
  const failed = (method: Visitor['method']): number =>
    visitors.reduce((sum, it) => sum + (it.method === method ? it.failures : 0), 0);
  const gapMs = Math.max(...visitors.map((it) => it.gapMs));
  return { gapMs, ownMs, failedGets: failed('GET'), failedPosts: failed('POST') };
}

/** Resolves with the pid of a program other than `oldPid`, once it has answered every visitor. */
function nextProgram(visitors: readonly Visitor[], oldPid: number | undefined): Promise<number> {
  return poll('the program answers every client', READY_TIMEOUT_MS, async () => {
    const { pid } = visitors[0]!;
    return pid !== oldPid && visitors.every((it) => it.pid === pid) ? pid : undefined;
  });
}

/** From the program's start until it listens, plus the time from the signal until its exit. */
export async function timeProgramAlone(
  stop: Fault['stop'],
  command = WEB_PROGRAM,
): Promise<number> {
  const environment = { PORT: String(await findFreePorts(1)) };
  const startMs = performance.now();
  const program = new ServerProcess(command, environment);
  await program.waitForOutput(/listening/);
  const listeningMs = performance.now();
  await program.end(stop ?? 'SIGKILL');
  return (stop === undefined ? listeningMs : performance.now()) - startMs;
}
