/* Reads the znodes that objects/jobs/placement.ts and objects/jobs/cron-state.ts describe. */
import { APPS_PATH, decodeName, decodeRecord, encodeName } from '../../objects/app-znodes.ts';
import { cronControlPath } from '../../objects/jobs/cron-control.ts';
import {
  cronFigures,
  type CronFigures,
  roleFigures,
  roleRecordPath,
} from '../../objects/jobs/job-figures.ts';
import { runPaced, type Steps } from '../reports/pacing.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import { addAddresses, type ContenderRow } from './contenders.ts';
import { RECIPE_LIMITS } from './limits.ts';
import { readLock } from './locks.ts';
import { failureIn, type FailureRow } from './queues.ts';
import { childPath, shortText, timeIn, type TreeReader } from './tree-reader.ts';

/** All times are in ms since 1970. */
export interface CronRun {
  readonly startedMs: number;
  readonly finishedMs: number | null;
  /** `running`, `succeeded`, `failed` or `interrupted`. */
  readonly outcome: string;
  /** The name of the replica that ran it. */
  readonly replica: string | null;
  readonly error: string | null;
}

export interface CronRow extends Omit<CronFigures, 'lastSuccessMs' | 'lastFailure'> {
  readonly expression: string;
  readonly timeZone: string;
  readonly nextMs: number | null;
  readonly lastRun: CronRun | null;
  readonly lastSuccessMs: number | null;
  readonly lastFailure: FailureRow | null;
}

export interface JobRow {
  readonly path: string;
  readonly app: string;
  readonly kind: 'singleton' | 'cron';
  readonly name: string;
  /** The replica that runs the singleton, or schedules the cron job. */
  readonly holder: ContenderRow | null;
  /** The number of replicas that offer to run it, including the holder. */
  readonly candidates: number;
  /** Starts of the singleton or scheduler that ended with an error, and with their process. */
  readonly failures: number;
  readonly crashes: number;
  readonly lastFailure: FailureRow | null;
  /** Set while the holder waits, because the job is blamed for a crash. */
  readonly heldBackSinceMs: number | null;
  readonly heldBackReason: string | null;
  /** Null for a singleton, and for a cron job that has never been scheduled. */
  readonly cron: CronRow | null;
}

export interface JobsReport {
  /** By the node's clock, in ms since 1970. */
  readonly atMs: number;
  readonly jobs: readonly JobRow[];
  /** The `after` of the next page; null on the last one. */
  readonly next: string | null;
}

type Placed = Pick<JobRow, 'path' | 'holder' | 'candidates'>;
type Fields = Readonly<Record<string, unknown>>;

/** The singletons and cron jobs of the applications that use `joinCluster()`. */
export async function jobsReport(server: ZookeeperServer, reader: TreeReader): Promise<JobsReport> {
  const { items: jobs, next } = await runPaced(
    (function* () {
      const offers = yield* findJobs(reader);
      const read = function* (path: string): Steps<readonly [JobRow, number]> {
        const lock = yield* readLock(reader, server.lockReleases, path);
        const placed = {
          path,
          holder: lock?.holders[0] ?? null,
          candidates: offers.get(path) ?? 0,
        };
        return [jobOf(reader, placed, server.options.wallMs()), 1];
      };
      // A singleton has only its record while it waits after an error.
      const mayList = (path: string): boolean =>
        reader.mayList(path) ||
        (reader.mayListIfCreated(path) && reader.znode(roleRecordPath(path)) !== undefined);
      return yield* reader.page(offers.keys(), read, decodeName, mayList);
    })(),
  );
  const holders = jobs.flatMap(({ holder }) => holder ?? []);
  await addAddresses(holders, server.sessionClients);
  return { atMs: server.options.wallMs(), jobs, next };
}

/** The number of candidates by the path of each job. */
function* findJobs(reader: TreeReader): Steps<ReadonlyMap<string, number>> {
  const { childrenSearchedMax, surveyedMax } = RECIPE_LIMITS;
  const jobs = new Map<string, number>();
  for (const app of reader.children(APPS_PATH, childrenSearchedMax)) {
    for (const folder of ['singletons', 'crons']) {
      const parent = `${APPS_PATH}/${app}/${folder}`;
      for (const listed of [parent, `${APPS_PATH}/${app}/candidates/records/${folder}`]) {
        yield* reader.visitChildren(
          listed,
          (name) => {
            if (jobs.size < surveyedMax) jobs.set(childPath(parent, name), 0);
          },
          childrenSearchedMax,
        );
      }
      yield* countOffers(reader, `${APPS_PATH}/${app}/candidates/${folder}`, parent, jobs);
      yield;
    }
  }
  return jobs;
}

/** Each child of `candidates` is a replica, with the names of the jobs that it offers to run. */
function* countOffers(
  reader: TreeReader,
  candidates: string,
  parent: string,
  jobs: Map<string, number>,
): Steps<void> {
  for (const replica of reader.children(candidates, RECIPE_LIMITS.childrenSearchedMax)) {
    const names = decodeRecord<Fields>(reader.data(childPath(candidates, replica)))?.['names'];
    for (const name of Array.isArray(names) ? names : []) {
      const path = typeof name === 'string' ? childPath(parent, encodeName(name)) : '';
      if (jobs.has(path)) jobs.set(path, jobs.get(path)! + 1);
      yield;
    }
    yield;
  }
}

function jobOf(reader: TreeReader, placed: Placed, nowMs: number): JobRow {
  const { path, holder } = placed;
  const [app = '', folder, name = ''] = path.slice(APPS_PATH.length + 1).split('/');
  const kind = folder === 'crons' ? 'cron' : 'singleton';
  const cron = kind === 'cron' ? cronOf(reader, placed, nowMs) : null;
  const { failures, crashes, lastFailure, heldSinceMs, heldBackReason } = roleFigures(
    reader.data(roleRecordPath(path)),
  );
  return {
    ...placed,
    app: decodeName(app),
    kind,
    name: decodeName(name),
    failures,
    crashes,
    lastFailure: failureIn(lastFailure),
    heldBackSinceMs: holder && (heldSinceMs ?? null),
    heldBackReason: holder && (heldBackReason ?? null),
    cron,
  };
}

/** Any client may have written the data, so every field is checked. */
function cronOf(
  reader: TreeReader,
  { path, holder, candidates }: Placed,
  nowMs: number,
): CronRow | null {
  const data = reader.data(path);
  const { expression, timeZone, nextMs, lastRun } = decodeRecord<Fields>(data) ?? {};
  if (typeof expression !== 'string') return null;
  const figures = cronFigures(data, reader.data(cronControlPath(path)), nowMs);
  return {
    ...figures,
    expression: shortText(expression)!,
    timeZone: shortText(timeZone) ?? '',
    nextMs: timeIn(nextMs),
    lastRun: runIn(lastRun, holder !== null),
    // A job that was removed from the program is not late.
    overdueMs: candidates === 0 ? 0 : figures.overdueMs,
    lastSuccessMs: figures.lastSuccessMs ?? null,
    lastFailure: failureIn(figures.lastFailure),
  };
}

function runIn(value: unknown, isHeld: boolean): CronRun | null {
  const { startedMs, finishedMs, outcome, replica, error } = (value ?? {}) as Fields;
  if (timeIn(startedMs) === null) return null;
  return {
    startedMs: startedMs as number,
    finishedMs: timeIn(finishedMs),
    // The next holder records that the run of a lost replica has ended.
    outcome: outcome === 'running' && !isHeld ? 'interrupted' : (shortText(outcome) ?? ''),
    replica: shortText(((replica ?? {}) as Fields)['name']),
    error: shortText(error),
  };
}
