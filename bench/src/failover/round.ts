import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientProcesses } from '../client-processes.ts';
import type { Ensemble } from '../ensemble.ts';
import {
  FAILOVER_MS_MAX,
  POLL_INTERVAL_MS,
  QUIET_AFTER_MS,
  READY_TIMEOUT_MS,
  SETTLE_MS,
} from '../limits.ts';
import type { Load } from '../loads.ts';
import type { Fault, Stage } from './faults.ts';
import type { Content } from './register.ts';
import type { Timeline } from './timeline.ts';
import { Writer } from './writer.ts';

/** The effect of one leader failure on a client. */
export interface RoundResult {
  /** Longest time between two acknowledged writes through a surviving server, in ms. */
  readonly gapMs: number;
  /** Time from the fault to the start of that gap, in ms; negative if the gap started first. */
  readonly gapBeganMs: number;
  /** The longest gap that overlaps the failover as the server recorded it. */
  readonly changeGapMs: number | undefined;
  readonly acknowledged: number;
  /** Failed operations, including those of the background load. */
  readonly failed: number;
  readonly failures: readonly string[];
  readonly doubled: number;
  readonly lost: number;
  /** The failover as recorded by the writer's server, if the system records failovers. */
  readonly timeline: Timeline | undefined;
}

/** Additional load on the surviving servers. */
export interface Background {
  readonly clients: ClientProcesses;
  readonly load: Load;
}

/** Writes through a follower, injects the fault at the leader, and reports what the writer saw. */
export async function runRound(
  stage: Stage,
  fault: Fault,
  number: number,
  background: Background | undefined,
): Promise<RoundResult> {
  const { system, ensemble } = stage;
  await ensemble.waitUntilReady();
  const leader = await ensemble.leaderPosition();
  if (leader === undefined) throw new Error(`${system.name} has no leader`);
  const survivors = ensemble.hosts.filter((_host, position) => position !== leader);
  const name = `bellwether-failover-${fault.name}-${number}`;
  const survivor = survivors[number % survivors.length]!;
  const register = system.openRegister(survivor, name);
  const writer = new Writer(register);
  await writer.start();
  const loading = startLoad(background, survivors, fault.settleMs);
  await sleep(fault.settleMs);
  const faultAtMs = performance.now();
  const repair = await fault.inject({ ...stage, leader });
  await waitUntilOver(ensemble, writer, fault.isHarmless ? undefined : leader, faultAtMs);
  const gap = writer.longestGap(faultAtMs);
  const timeline = fault.isHarmless ? undefined : await system.newestFailover?.(survivor);
  const loadErrors = await loading;
  await writer.stop();
  await repair();
  await ensemble.waitUntilReady();
  await checkEverywhere(stage, name, writer);
  ensemble.assertRunning();
  return {
    gapMs: gap.ms,
    gapBeganMs: gap.beganMs - faultAtMs,
    changeGapMs: timeline === undefined ? undefined : gapAtChange(writer, timeline),
    acknowledged: writer.acknowledged,
    failed: writer.failures.length + loadErrors,
    failures: writer.failures,
    doubled: writer.doubled,
    lost: writer.lost,
    timeline,
  };
}

/** The servers and this process share a clock, with a resolution of 1 ms. */
function gapAtChange(writer: Writer, { beganAtMs, totalMs }: Timeline): number {
  const beganMs = beganAtMs - performance.timeOrigin;
  return writer.longestGap(beganMs - 1, beganMs + totalMs + 1).ms;
}

async function startLoad(
  background: Background | undefined,
  hosts: readonly string[],
  settleMs: number,
): Promise<number> {
  if (background === undefined) return 0;
  const seconds = (settleMs + SETTLE_MS + QUIET_AFTER_MS) / 1000;
  const result = await background.clients.run(background.load, { hosts, pids: [] }, seconds);
  return result.errors;
}

/** Waits for QUIET_AFTER_MS, a new leader, and an acknowledged write. */
async function waitUntilOver(
  ensemble: Ensemble,
  writer: Writer,
  formerLeader: number | undefined,
  faultAtMs: number,
): Promise<void> {
  await sleep(QUIET_AFTER_MS);
  while (performance.now() - faultAtMs < FAILOVER_MS_MAX) {
    const nowMs = performance.now();
    const leader = await ensemble.leaderPosition();
    if (leader !== undefined && leader !== formerLeader) {
      await sleep(POLL_INTERVAL_MS);
      if (writer.hasAcknowledgedSince(nowMs)) return;
    }
    await sleep(POLL_INTERVAL_MS);
  }
  throw new Error(`no other leader served within ${FAILOVER_MS_MAX / 1000} s`);
}

/** Checks each server's content against the writer's acknowledged writes. */
export async function checkEverywhere(
  { system, ensemble }: Pick<Stage, 'system' | 'ensemble'>,
  name: string,
  writer: Writer,
): Promise<void> {
  for (const host of ensemble.hosts) writer.check(await readOnceServed(system, host, name));
}

/** A server that was frozen or cut off may report its role before it accepts clients again. */
async function readOnceServed(
  system: Stage['system'],
  host: string,
  name: string,
): Promise<Content> {
  const deadlineMs = performance.now() + READY_TIMEOUT_MS;
  for (;;) {
    const register = system.openRegister(host, name);
    try {
      await register.open();
      return await register.read();
    } catch (error) {
      if (performance.now() > deadlineMs) throw error;
      await sleep(POLL_INTERVAL_MS);
    } finally {
      register.close();
    }
  }
}
