/** A load generator process, controlled by messages from the benchmark. */
import { performance } from 'node:perf_hooks';
import { serveTasks } from '@bellwether/testbed/tasks';
import { assert } from './assert.ts';
import { LatencyHistogram } from './histogram.ts';
import { DRAIN_TIMEOUT_MS, SETUP_TIMEOUT_MS } from './limits.ts';
import { LoadSession, type Tally } from './load-session.ts';
import type { Load } from './loads.ts';
import type { ClientResult, SessionPlan } from './messages.ts';
import { encodeCreate, encodeDelete, encodeSetData, ERROR_CODE } from './wire.ts';

const ROOT = '/bellwether-bench';

interface RunningSession {
  readonly session: LoadSession;
  readonly path: string;
}

interface Run {
  readonly load: Load;
  readonly tally: Tally;
  readonly sessions: readonly RunningSession[];
  startedAtMs: number;
  cpuAtStart: NodeJS.CpuUsage;
}

let run: Run | undefined;

async function within<T>(timeoutMs: number, what: string, work: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => reject(new Error(`${what} took over ${timeoutMs} ms`)), timeoutMs);
  });
  return Promise.race([work, timeout]).finally(() => clearTimeout(timer));
}

function expectError(error: number, what: string, ...allowed: readonly number[]): void {
  if (!allowed.includes(error)) throw new Error(`${what} failed with error ${error}`);
}

async function prepareSession(
  plan: SessionPlan,
  load: Load,
  tally: Tally,
): Promise<RunningSession> {
  const session = new LoadSession(plan, plan.id + 1, tally);
  const path = `${ROOT}/c${plan.id}`;
  const data = Buffer.alloc(load.dataBytes, 'x');
  const { ok, nodeExists } = ERROR_CODE;
  await session.open();
  const root = await session.request(encodeCreate(ROOT, Buffer.alloc(0)));
  expectError(root, `create ${ROOT}`, ok, nodeExists);
  expectError(await session.request(encodeCreate(path, data)), `create ${path}`, ok, nodeExists);
  expectError(await session.request(encodeSetData(path, data)), `set ${path}`, ok);
  return { session, path };
}

async function prepare(load: Load, plans: readonly SessionPlan[]): Promise<void> {
  const tally: Tally = { histogram: new LatencyHistogram(), acknowledged: 0, errors: 0 };
  const opening = Promise.all(plans.map((plan) => prepareSession(plan, load, tally)));
  const sessions = await within(SETUP_TIMEOUT_MS, 'connecting', opening);
  run = { load, tally, sessions, startedAtMs: 0, cpuAtStart: process.cpuUsage() };
}

function start(current: Run): void {
  current.cpuAtStart = process.cpuUsage();
  current.startedAtMs = performance.now();
  for (const { session, path } of current.sessions) session.start(current.load, path);
}

/** Deleting the root fails until the last client has deleted its znode. */
async function leave({ session, path }: RunningSession): Promise<void> {
  await session.request(encodeDelete(path));
  await session.request(encodeDelete(ROOT));
}

async function stop(current: Run): Promise<ClientResult> {
  const elapsedMs = performance.now() - current.startedAtMs;
  const { acknowledged } = current.tally;
  const cpu = process.cpuUsage(current.cpuAtStart);
  const draining = Promise.all(current.sessions.map(({ session }) => session.stop()));
  await within(DRAIN_TIMEOUT_MS, 'waiting for outstanding replies', draining);
  const { errors, histogram } = current.tally;
  const cpuUs = cpu.user + cpu.system;
  await Promise.allSettled(current.sessions.map(leave));
  await Promise.allSettled(current.sessions.map(({ session }) => session.close()));
  run = undefined;
  return { acknowledged, errors, elapsedMs, cpuUs, histogram: histogram.toData() };
}

function prepared(): Run {
  assert(run !== undefined, 'prepare comes first');
  return run;
}

const TASKS = { prepare, start: () => start(prepared()), stop: () => stop(prepared()) };

export type Tasks = typeof TASKS;

serveTasks(TASKS);
// Ctrl-C reaches the whole process group, but the benchmark stops its clients itself.
process.on('SIGINT', () => {});
