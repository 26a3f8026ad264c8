import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { ClientProcesses } from '../client-processes.ts';
import type { Ensemble } from '../ensemble.ts';
import { LeadershipWatch } from '../failover/leadership-watch.ts';
import { checkEverywhere } from '../failover/round.ts';
import type { FailoverSystem } from '../failover/systems.ts';
import { Writer } from '../failover/writer.ts';
import { GRACE_MS, PACE_MS } from '../limits.ts';
import { LOADS } from '../loads.ts';
import { say } from '../program.ts';
import type { Condition } from './conditions.ts';
import { countAlarms, type LoggedAlarms } from './logged-alarms.ts';

/** The alarms and writes of one cluster under one condition. */
export interface AlarmResult extends LoggedAlarms {
  readonly leaderChanges: number;
  readonly writesPerSecond: number;
  /** The longest time between two acknowledged writes of a paced writer. */
  readonly pauseMs: number;
  readonly failed: number;
  readonly doubled: number;
  readonly lost: number;
  /** What each server logged meanwhile. */
  readonly logs: readonly string[];
}

interface Stage {
  readonly system: FailoverSystem;
  readonly ensemble: Ensemble;
}

const LOAD = LOADS.find(({ name }) => name === 'set-30x50')!;
const CLIENT_PROCESSES = 2;
/** The load's clients do not reconnect, so they are replaced this often. */
const SLICE_SECONDS = 60;

/** Counts the alarms during `seconds`, which begin once the new cluster has settled. */
export async function runAlarmRound(
  stage: Stage,
  condition: Condition,
  seconds: number,
): Promise<AlarmResult> {
  const { system, ensemble } = stage;
  const nameOf = (at: number): string => `paced-${at}`;
  const writers = ensemble.hosts.map(
    (host, at) => new Writer(system.openRegister(host, nameOf(at)), PACE_MS),
  );
  const total = (pick: (writer: Writer) => number): number =>
    writers.reduce((sum, writer) => sum + pick(writer), 0);
  await sleep(GRACE_MS);
  const skipped = ensemble.outputs.map((log) => log.length);
  const newLogs = (): readonly string[] =>
    ensemble.outputs.map((log, at) => log.slice(skipped[at]));
  const watch = await LeadershipWatch.start(system.termsAt, ensemble.hosts);
  await Promise.all(writers.map((writer) => writer.start()));
  const startedAtMs = performance.now();
  const clients = new ClientProcesses(condition.isLoaded ? CLIENT_PROCESSES : 0);
  const load = { acknowledged: 0, errors: 0 };
  for (let done = 0; done < seconds;) {
    const slice = Math.min(SLICE_SECONDS, seconds - done);
    if (condition.isLoaded) {
      const result = await clients.run(LOAD, { hosts: ensemble.hosts, pids: [] }, slice);
      load.acknowledged += result.operationsPerSecond * slice;
      load.errors += result.errors;
    } else await sleep(slice * 1000);
    done += slice;
    ensemble.assertRunning();
    const { suspicions, routeChanges } = countAlarms(newLogs());
    const changes = `${watch.changes} leader changes, ${routeChanges} route changes`;
    say(`${condition.name}, ${done} s: ${suspicions} suspicions, ${changes}`);
  }
  const leaderChanges = watch.stop().length;
  const logs = newLogs();
  const pauseMs = Math.max(...writers.map((writer) => writer.longestGap(startedAtMs).ms));
  await Promise.all([clients.stop(), ...writers.map((writer) => writer.stop())]);
  for (const [at, writer] of writers.entries()) await checkEverywhere(stage, nameOf(at), writer);
  return {
    ...countAlarms(logs),
    leaderChanges,
    writesPerSecond: (load.acknowledged + total(({ acknowledged }) => acknowledged)) / seconds,
    pauseMs,
    failed: load.errors + total(({ failures }) => failures.length),
    doubled: total(({ doubled }) => doubled),
    lost: total(({ lost }) => lost),
    logs,
  };
}
