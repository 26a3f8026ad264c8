/* The folders' part of `bellwether health` and of the metrics. */
import type { ProgramProblem } from '../../app/index.ts';
import { counter, gauge, type Metric } from '../../node/metrics/metric.ts';
import type { Replica } from '../shared-state.ts';
import { describeFiles } from './fitness.ts';
import type { ProgramData } from './program-data.ts';

export function dataSummary({ status }: ProgramData): string | undefined {
  if (status === undefined || status.unadopted.length > 0) return undefined;
  return `its data is ${describeFiles(status)}`;
}

export const dataDetails = ({ status, replica }: ProgramData): object => ({
  files: status?.files ?? null,
  bytes: status?.bytes ?? null,
  version: status?.version ?? null,
  verifiedMs: replica.verifiedMs ?? null,
});

export const dataProblems = (replicas: readonly Replica[]): readonly ProgramProblem[] =>
  replicas.flatMap((replica) =>
    [...(replica.obstacle ? [replica.obstacle] : []), ...(replica.data?.problems ?? [])].map(
      ({ name, what, advice }) => ({
        name,
        what: `${replica.name} ${what}`,
        advice,
        isOutage: name === 'dataStalled',
      }),
    ),
  );

const seconds = (ms: number | undefined): number | undefined => ms && ms / 1_000;

export const DATA_METRICS: readonly Metric<ProgramData>[] = [
  gauge('ready', '1 if this replica has the data, and could run the program', (it: ProgramData) =>
    Number(it.obstacle === undefined && it.status?.unadopted.length === 0),
  ),
  gauge('stalled', '1 if this replica is active, and cannot replicate', (it: ProgramData) =>
    Number(it.stall !== undefined),
  ),
  gauge('files', 'files and links in the folders', (it: ProgramData) => it.status?.files),
  gauge('bytes', 'their size', (it: ProgramData) => it.status?.bytes),
  gauge('version', 'the version of the data', (it: ProgramData) => it.status?.version),
  gauge('verified_timestamp_seconds', 'end of the latest comparison here', (it: ProgramData) =>
    seconds(it.replica.verifiedMs),
  ),
  counter(
    'outputs_total',
    'pieces of output that have passed the gate',
    (it: ProgramData) => it.counts.outputs,
  ),
  counter(
    'wait_seconds_total',
    'time that they have waited',
    (it: ProgramData) => it.counts.waitedMs / 1_000,
  ),
  counter(
    'pause_seconds_total',
    'time for which the program was paused',
    (it: ProgramData) => it.counts.pausedMs / 1_000,
  ),
];
