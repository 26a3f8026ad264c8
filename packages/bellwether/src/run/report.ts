/* The program's part of `bellwether health`, the dashboard, the probes and the metrics. */
import type { ProgramProblem, ProgramReport } from '../app/index.ts';
import { formatDuration } from '../common/text/duration.ts';
import { counter, gauge, type Metric } from '../node/metrics/metric.ts';
import { prometheusText } from '../node/metrics/prometheus-text.ts';
import type { ProgramData } from './data/program-data.ts';
import { DATA_METRICS, dataDetails, dataProblems, dataSummary } from './data/report.ts';
import { cannotStart } from './decisions/standing.ts';
import type { Router } from './forward/router.ts';
import { holderAmong, placeOf, type ProgramRecord, type Replica } from './shared-state.ts';

/** One supervisor's knowledge. */
export interface Situation {
  readonly own: Replica;
  /** With `own`. */
  readonly replicas: readonly Replica[];
  /** The number of replicas that `discovery` lists. */
  readonly listed: number;
  readonly record: ProgramRecord | undefined;
  readonly isConnected: boolean;
  readonly traffic: Router['counts'] & { readonly waiting: number; readonly clients: number };
  readonly data: ProgramData | undefined;
  readonly nowMs: number;
}

/** A cluster's first replica answers before it has joined. */
export const JOINING: ProgramReport = {
  problems: [
    {
      name: 'programNotReady',
      what: 'this replica is still joining, and does not know of the program yet',
      advice: 'if that lasts, start the other replicas',
    },
  ],
};

export function reportOf(situation: Situation): ProgramReport {
  const { own, isConnected, data } = situation;
  const leaving = own.isLeaving && !hasTakenBack(own);
  const whyNotServing = leaving
    ? 'this replica is stopping'
    : isConnected
      ? undefined
      : 'this replica has no majority, and so cannot find the program';
  return {
    summary: [summaryOf(situation), data && dataSummary(data)].filter(Boolean).join('; '),
    details: { ...detailsOf(situation), data: data ? dataDetails(data) : null },
    problems: [...problemsOf(situation), ...dataProblems(situation.replicas)],
    whyNotServing,
    whyNotReady: whyNotServing ?? whyNotFit(own),
    metrics:
      prometheusText(METRICS, situation, 'bellwether_run_') +
      (data ? prometheusText(DATA_METRICS, data, 'bellwether_run_data_') : ''),
  };
}

/** A rolling deploy waits for that. It must go on to replace the replicas that are too old. */
function whyNotFit(own: Replica): string | undefined {
  if (cannotStart(own)) return `the program ${own.failure}`;
  const isPassed = ['dataTooNew', 'dataWaiting', undefined].includes(own.obstacle?.name);
  return isPassed ? undefined : `this replica ${own.obstacle!.what}`;
}

const hasTakenBack = (it: Replica): boolean =>
  it.isFallback && it.stage === 'running' && !it.isSettling && !it.awaitsSuccessor;

const STAGES = {
  waiting: 'is waiting for its next start',
  starting: 'is starting',
  running: 'has been running',
  frozen: 'is frozen without its lease',
  draining: 'is finishing its requests',
  stopping: 'is stopping',
} as const;

function summaryOf({ replicas, record, nowMs }: Situation): string {
  const holder = holderAmong(replicas);
  const at = (timeMs: number): string => {
    const age = formatDuration(Math.max(1, Math.round((nowMs - timeMs) / 1_000)) * 1_000);
    return `${new Date(timeMs).toISOString().slice(0, 19)}Z (${age} ago)`;
  };
  if (holder === undefined) {
    return `the program is not running${record ? `; it was last on ${record.replica}` : ''}`;
  }
  const state = `the program ${STAGES[holder.stage!]} on ${holder.name}`;
  if (record === undefined || record.tenure !== holder.tenure) return state;
  const { lastMove, lastRestart, sinceMs, startedMs } = record;
  const parts = [holder.stage === 'running' ? `${state} since ${at(startedMs)}` : state];
  if (holder.awaitsSuccessor) parts.push('it moves as soon as a standby has its latest data');
  if (lastMove) parts.push(`it moved from ${lastMove.from} because ${lastMove.reason}`);
  if (lastRestart && lastRestart.atMs >= sinceMs)
    parts.push(`it was restarted there because ${lastRestart.reason}`);
  return parts.join('; ');
}

function detailsOf({ replicas, record }: Situation): object {
  const holder = holderAmong(replicas);
  const { sinceMs, startedMs, moves = 0, restarts = 0, lastMove, lastRestart } = record ?? {};
  return {
    state: holder?.stage ?? 'stopped',
    replica: holder?.name ?? null,
    fencingToken: holder?.token ?? null,
    sinceMs: (holder && sinceMs) ?? null,
    startedMs: startedMs ?? null,
    moves,
    restarts,
    lastMove: lastMove ?? null,
    lastRestart: lastRestart ?? null,
    replicas: replicas.map((it) => ({
      name: it.name,
      address: placeOf(it),
      isLeaving: it.isLeaving,
      failure: it.failure ?? null,
      obstacle: it.obstacle?.name ?? null,
    })),
  };
}

function problemsOf({ replicas, listed, isConnected }: Situation): readonly ProgramProblem[] {
  const holder = holderAmong(replicas);
  const problems = replicas.filter((it) => it.failure && it !== holder).map(problemOfStandby);
  if (isConnected && replicas.length < listed) {
    const names = replicas
      .map(({ name }) => name)
      .sort()
      .join(', ');
    const what = `only ${replicas.length} of the ${listed} listed replicas are there: ${names}`;
    const advice = 'start the others, or remove them from BELLWETHER_DISCOVERY';
    problems.push({ name: 'replicasMissing', what, advice });
  }
  if (holder !== undefined && hasTakenBack(holder)) {
    const what = `${holder.name} was told to stop, but no other replica can run the program`;
    const advice = `start a replica with a release that works, or signal ${holder.name} again`;
    problems.unshift({ name: 'stopPostponed', what, advice });
  }
  if (holder?.stage === 'running') return problems;
  const isOutage =
    holder === undefined || holder.failure !== undefined || holder.stage === 'frozen';
  const name = isOutage ? 'programDown' : 'programNotReady';
  const what = holder?.failure
    ? `on ${holder.name}, the program ${holder.failure}`
    : holder
      ? `the program ${STAGES[holder.stage!]} on ${holder.name}`
      : 'no replica runs the program';
  const advice = holder
    ? `requests wait meanwhile; see its output on ${holder.name}`
    : replicas.every((it) => it.obstacle)
      ? 'it starts as soon as one of them has the data'
      : 'it starts as soon as a majority of the replicas is connected, and its last lease has run out';
  return [{ name, what, advice, isOutage }, ...problems];
}

function problemOfStandby(replica: Replica): ProgramProblem {
  const { name, failure } = replica;
  const what = `on ${name}, the program ${failure}`;
  if (!cannotStart(replica)) {
    const advice = `see its output on ${name}; this is forgotten after ten minutes`;
    return { name: 'programFailed', what, advice };
  }
  const advice = `correct that, then restart ${name} or run "bellwether switchover ${name}"`;
  return { name: 'programCannotStart', what, advice };
}

const seconds = (ms: number | undefined): number | undefined => ms && ms / 1_000;

const METRICS: readonly Metric<Situation>[] = [
  gauge('up', '1 if the program is ready on some replica', ({ replicas }: Situation) =>
    Number(holderAmong(replicas)?.stage === 'running'),
  ),
  gauge('active', '1 if the program is ready on this replica', ({ own }: Situation) =>
    Number(own.stage === 'running'),
  ),
  gauge('failed', '1 if the program has recently failed on this replica', ({ own }: Situation) =>
    Number(own.failure !== undefined),
  ),
  {
    name: 'info',
    type: 'gauge',
    help: 'the replica of the latest start, and why the program moved there',
    samples: ({ record }) =>
      record
        ? [{ labels: { replica: record.replica, reason: record.lastMove?.reason ?? '' }, value: 1 }]
        : [],
  },
  gauge('since_timestamp_seconds', 'arrival of the program on its replica', (it: Situation) =>
    seconds(it.record?.sinceMs),
  ),
  gauge('start_timestamp_seconds', 'latest start of the program', (it: Situation) =>
    seconds(it.record?.startedMs),
  ),
  counter('moves_total', 'starts on another replica', (it: Situation) => it.record?.moves ?? 0),
  counter(
    'restarts_total',
    'starts on the same replica',
    (it: Situation) => it.record?.restarts ?? 0,
  ),
  gauge(
    'clients',
    "open connections to this replica's ports",
    (it: Situation) => it.traffic.clients,
  ),
  gauge(
    'waiting',
    'requests and connections that wait here',
    (it: Situation) => it.traffic.waiting,
  ),
  counter('refused_total', 'those that could not wait', (it: Situation) => it.traffic.refused),
  counter('repeated_total', 'safe requests sent again', (it: Situation) => it.traffic.repeated),
  counter('failed_total', 'requests whose answer was lost', (it: Situation) => it.traffic.failed),
];
