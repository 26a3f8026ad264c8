import { setTimeout as sleep } from 'node:timers/promises';
import { setTimer } from '@bellwether/basics';
import { UserError } from '../../common/user-error.ts';
import { askWord, nameOf, type Server } from '../../remote/ask-word.ts';
import type { LoginOptions } from '../../remote/login.ts';
import { NoAnswer } from '../../remote/no-answer.ts';
import type { Kill, Measurement } from './analysis.ts';
import { killBothProcesses, type Leader, type LeaderKiller } from './leader-killer.ts';
import { flushStats } from './flush-stats.ts';
import { NodeProber, type Probe } from './node-prober.ts';

/** Probes sent right after a kill would reach a process that is still dying. */
const AFTER_KILL_MS = 1;
const RECOVERY_MS_MAX = 30_000;
const CLOSE_MS_MAX = 5_000;
const ASK_MS_MAX = 2_000;

export interface MeasureSettings {
  readonly servers: readonly Server[];
  readonly login: LoginOptions;
  /** Writes per second on each node, and as many reads. */
  readonly perSecond: number;
  /** The duration if there are no kills. */
  readonly forMs: number;
  readonly kills: number;
  /** The pause between full recovery and the next kill. */
  readonly settleMs: number;
  /** Undefined without kills. */
  readonly killer: LeaderKiller | undefined;
  /** After each kill. */
  readonly onKill: (done: number, kill: Kill) => void;
}

/**
 * Probes every node for the given time, or until the kills are done.
 *
 * @throws UserError when a node cannot be reached, or does not come back after a kill
 */
export async function measure(settings: MeasureSettings): Promise<Measurement> {
  const probes: Probe[] = [];
  const { servers, login } = settings;
  const probers = servers.map(
    (server, node) => new NodeProber(server, login, node, (probe) => probes.push(probe)),
  );
  await Promise.all(servers.map((server, node) => start(probers[node]!, server)));
  const startedMs = performance.now();
  const stops = probers.map((prober) => paceProbes(prober, settings.perSecond));
  try {
    const kills = await killLeaders(settings, probers);
    if (settings.killer === undefined) await longSleep(settings.forMs);
    const endedMs = performance.now();
    return { startedMs, endedMs, perSecond: settings.perSecond, probes, kills };
  } finally {
    for (const stop of stops) stop();
    await Promise.all(probers.map((prober) => prober.stop()));
  }
}

/** Supports delays of weeks, which exceed the limit of a Node.js timer. */
function longSleep(forMs: number): Promise<void> {
  return new Promise((resolve) => void setTimer(resolve, forMs));
}

/** Alternates reads and writes: on one connection, a read sent with a write would wait for it. */
function paceProbes(prober: NodeProber, perSecond: number): () => void {
  let isWrite = false;
  return pace(2 * perSecond, () => {
    isWrite = !isWrite;
    void prober.probe(isWrite ? 'write' : 'read');
  });
}

async function start(prober: NodeProber, server: Server): Promise<void> {
  try {
    await prober.start();
  } catch (error) {
    const reason = await whyNot(server, error as Error);
    throw new UserError(`${nameOf(server)} cannot be measured: ${reason}`);
  }
}

/** The server's status explains more than a failed session does. */
async function whyNot(server: Server, { message }: Error): Promise<string> {
  try {
    const summary = await askWord(server, 'srvr', ASK_MS_MAX);
    if (!/not currently serving/.test(summary)) return message;
    return 'it has no leader: see "bellwether health"';
  } catch (error) {
    return error instanceof NoAnswer ? error.message : message;
  }
}

async function killLeaders(
  settings: MeasureSettings,
  probers: readonly NodeProber[],
): Promise<readonly Kill[]> {
  const { killer } = settings;
  if (killer === undefined) return [];
  const kills: Kill[] = [];
  while (kills.length < settings.kills) {
    await killer.untilHealthy();
    await allConnected(probers);
    const figures = await Promise.all(settings.servers.map(flushStats));
    const calmFromMs = performance.now();
    // Jitter, so that kills fall at different points between heartbeats and probes.
    await sleep(settings.settleMs * (0.75 + 0.5 * Math.random()));
    const seen = await killAndWatch(await killer.untilHealthy(), probers);
    const kill = { ...seen, calmFromMs, figures };
    kills.push(kill);
    settings.onKill(kills.length, kill);
  }
  await killer.untilHealthy();
  return kills;
}

async function allConnected(probers: readonly NodeProber[]): Promise<void> {
  while (!probers.every(({ isConnected }) => isConnected)) await sleep(5);
}

async function killAndWatch(
  leader: Leader,
  probers: readonly NodeProber[],
): Promise<Omit<Kill, 'calmFromMs' | 'figures'>> {
  const { node } = leader;
  const killed = probers[node];
  if (killed === undefined) throw new UserError(`--server does not include node ${node + 1}`);
  const survivors = probers.filter((prober) => prober !== killed);
  const atMs = performance.now();
  killBothProcesses(leader);
  while (performance.now() < atMs + AFTER_KILL_MS) await Promise.resolve();
  const [closedAfterMs, ...recoveriesMs] = await Promise.all([
    closing(killed, atMs),
    ...survivors.map((prober) => recovery(prober, atMs)),
  ]);
  return { atMs, node, closedAfterMs, recoveriesMs };
}

async function closing(killed: NodeProber, atMs: number): Promise<number> {
  while (killed.lostMs < atMs) {
    if (performance.now() > atMs + CLOSE_MS_MAX) {
      throw new UserError('the connection to a killed node did not close');
    }
    await sleep(0);
  }
  return killed.lostMs - atMs;
}

/** The time until a write sent after the kill is acknowledged. The first one usually just waits. */
async function recovery(prober: NodeProber, atMs: number): Promise<number> {
  for (;;) {
    const probe = await prober.probe('write');
    if (probe.outcome === 'done') return probe.endedMs - atMs;
    if (performance.now() > atMs + RECOVERY_MS_MAX) {
      throw new UserError(`no write was acknowledged in ${RECOVERY_MS_MAX / 1_000} s after a kill`);
    }
    await sleep(1);
  }
}

/**
 * Calls `onBeat` at a fixed rate, whether or not earlier requests have completed. A load that
 * waited for responses would miss the outages (coordinated omission).
 *
 * @returns a function that stops it
 */
function pace(perSecond: number, onBeat: () => void): () => void {
  const periodMs = 1_000 / perSecond;
  let dueMs = performance.now() + periodMs;
  let timer: NodeJS.Timeout;
  const wait = (): void => {
    timer = setTimeout(beat, Math.max(0, dueMs - performance.now()));
  };
  const beat = (): void => {
    dueMs += periodMs;
    // This process itself was paused: skip the missed beats.
    if (dueMs < performance.now() - 100 * periodMs) dueMs = performance.now() + periodMs;
    onBeat();
    wait();
  };
  wait();
  return () => clearTimeout(timer);
}
