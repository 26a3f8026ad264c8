import { setTimeout as sleep } from 'node:timers/promises';
import type { RandomSource } from '@bellwether/simulator';
import { judge, OracleError } from '@bellwether/simulator/oracle';
import type { Checker } from './checker.ts';
import { ClientPool } from './clients/client-pool.ts';
import { pathsOf } from './clients/paths.ts';
import { SETTLE_MS } from './limits.ts';
import { checkLiveness } from './liveness.ts';
import type { FaultName } from './nemesis/fault-names.ts';
import { Nemesis } from './nemesis/nemesis.ts';
import { scheduleOf, type Strike } from './nemesis/schedule.ts';
import type { ChaosCluster } from './nodes/chaos-cluster.ts';
import type { ChaosNode } from './nodes/chaos-node.ts';
import { checkReports } from './reports.ts';
import { History, type OutcomeCounts } from './wire/history.ts';

export interface RoundOptions {
  /** From 1. */
  readonly round: number;
  readonly cluster: ChaosCluster;
  readonly checker: Checker;
  readonly random: RandomSource;
  readonly faults: readonly FaultName[];
  /** Length of the fault phase. */
  readonly roundMs: number;
  readonly onStrike: (strike: Strike, node: ChaosNode) => void;
  /** Runs under the clients' load, before the faults. */
  readonly opening: () => Promise<void>;
}

/** A safety or liveness failure. */
export interface Failure {
  readonly kind: 'broken promise' | 'stuck' | 'report' | 'node ended' | 'client' | 'harness';
  readonly what: string;
}

export interface RoundResult {
  readonly round: number;
  readonly schedule: readonly Strike[];
  readonly history: History;
  readonly struck: ReadonlyMap<FaultName, number>;
  readonly skipped: number;
  readonly counts: OutcomeCounts;
  /** Time from the end of all faults until the cluster had recovered. */
  readonly healedMs: number;
  readonly failures: readonly Failure[];
}

/** Injects faults while clients run, then heals everything and checks the history and reports. */
export async function runRound(options: RoundOptions): Promise<RoundResult> {
  const { round, cluster, checker, random, faults, roundMs } = options;
  const schedule = scheduleOf(random.fork('schedule'), faults, cluster.network.hosts, roundMs);
  const history = new History(() => performance.now());
  const paths = pathsOf(round);
  const port = random.fork('group').pick(cluster.ports);
  const clients = new ClientPool({
    targets: cluster.targetsAt(port),
    paths,
    history,
    random: random.fork('crowd'),
  });
  const nemesis = new Nemesis(cluster, port, options.onStrike);
  let stuck: string | undefined;
  let healedMs = 0;
  try {
    await clients.start();
    await sleep(SETTLE_MS);
    await options.opening();
    await nemesis.run(schedule, roundMs);
    clients.settle();
    const overMs = performance.now();
    stuck = await checkLiveness({ cluster, clients, checker, port, paths });
    healedMs = performance.now() - overMs;
  } finally {
    clients.drop();
  }
  const misreported =
    stuck === undefined
      ? await checkReports(cluster, nemesis, faults, random.fork('reports'))
      : undefined;
  const failures: Failure[] = [
    ...brokenPromises(history),
    ...(stuck === undefined ? [] : [{ kind: 'stuck', what: stuck } as const]),
    ...(misreported === undefined ? [] : [{ kind: 'report', what: misreported } as const]),
    ...endsOf(cluster).map((what) => ({ kind: 'node ended', what }) as const),
    ...clients.problems().map((what) => ({ kind: 'client', what }) as const),
    ...nemesis.problems.map((what) => ({ kind: 'harness', what }) as const),
  ];
  const { struck, skipped } = nemesis;
  return { round, schedule, history, struck, skipped, counts: history.counts, healedMs, failures };
}

/** Returns the oracle's findings and any protocol violations. */
export function brokenPromises({
  records,
  problems,
}: Pick<History, 'records' | 'problems'>): Failure[] {
  const failures = problems.map((error): Failure => {
    return error instanceof OracleError
      ? brokenPromise(error)
      : { kind: 'client', what: String(error) };
  });
  try {
    judge(records);
  } catch (error) {
    if (!(error instanceof OracleError)) throw error;
    failures.push(brokenPromise(error));
  }
  return failures;
}

const brokenPromise = ({ promise, message }: OracleError): Failure => ({
  kind: 'broken promise',
  what: `${promise}: ${message}`,
});

/** Removes and returns the unexpected exits, so that the next round is not blamed for them. */
function endsOf({ nodes }: ChaosCluster): readonly string[] {
  return nodes.flatMap((node) => node.unexpectedEnds.splice(0));
}
