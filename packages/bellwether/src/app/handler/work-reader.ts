import { realTime } from '@bellwether/basics';
import { isClientError } from '@bellwether/client';
import { isTransient } from '@bellwether/client/internal';
import { decodeName, decodeRecord, encodeName } from '../../objects/app-znodes.ts';
import { byCodeUnits, FirstItems } from '../../common/first-items.ts';
import { cronControlPath } from '../../objects/jobs/cron-control.ts';
import { cronFigures, roleFigures, roleRecordPath } from '../../objects/jobs/job-figures.ts';
import { QueueAdmin } from '../../objects/queues/queue-admin.ts';
import { chunksOf } from '../../objects/queues/queue-store.ts';
import type { AppContext } from '../../objects/context.ts';
import { WORK_METRICS_LIMITS } from '../../objects/limits.ts';
import { settlesWithin } from '../../objects/within.ts';
import type { JobFigures, Named, WorkReport } from './work-metrics.ts';

type Context = Pick<AppContext, 'client' | 'root' | 'wallMs'>;

/** Reads the figures of an application's queues, cron jobs and singletons for its scrapes. */
export class WorkReader {
  readonly #context: Context;
  /** By znode name. Each remembers the oldest item of a long queue. */
  #admins: ReadonlyMap<string, QueueAdmin> = new Map();
  #reading: Promise<unknown> | undefined;
  #last: { readonly report: WorkReport; readonly atMs: number } | undefined;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Undefined if the cluster does not answer. It never rejects, and concurrent calls share a reading. */
  async report(): Promise<WorkReport | undefined> {
    const { waitMsMax, ageMsMax } = WORK_METRICS_LIMITS;
    if (this.#context.client.state !== 'connected') return undefined;
    this.#reading ??= this.#read()
      .then((report) => (this.#last = { report, atMs: realTime.nowMs() }))
      .catch(() => (this.#last = undefined))
      .finally(() => (this.#reading = undefined));
    await settlesWithin(this.#reading, waitMsMax);
    const last = this.#last;
    return last && realTime.nowMs() - last.atMs <= ageMsMax ? last.report : undefined;
  }

  async #read(): Promise<WorkReport> {
    const [queue, singleton, cron] = await Promise.all([
      this.#queues(),
      this.#jobs('singletons', () => Promise.resolve({})),
      this.#jobs('crons', async (path) => {
        const [job, control] = await Promise.all([
          this.#data(path),
          this.#data(cronControlPath(path)),
        ]);
        return cronFigures(job, control, this.#context.wallMs());
      }),
    ]);
    return { queue, cron, singleton };
  }

  async #queues(): Promise<WorkReport['queue']> {
    const { client, root, wallMs } = this.#context;
    const all = await this.#children(`${root}/queues`);
    const adminOf = (name: string): QueueAdmin =>
      this.#admins.get(name) ?? new QueueAdmin(client, `${root}/queues/${name}`, wallMs);
    const admins = new Map(firstOf(all).map((name) => [name, adminOf(name)]));
    this.#admins = admins;
    return readEach([...admins.keys()], all.length, (name) => admins.get(name)!.status());
  }

  async #jobs<More>(
    folder: 'crons' | 'singletons',
    readMore: (path: string) => Promise<More>,
  ): Promise<Named<JobFigures & More>> {
    const { root } = this.#context;
    const [offered, recorded] = await Promise.all([
      this.#offered(`${root}/candidates/${folder}`),
      this.#children(`${root}/candidates/records/${folder}`),
    ]);
    // These wait after an error on every replica, or have been removed from the program.
    const others = recorded.filter((name) => !offered.has(name));
    const names = [...firstOf(offered), ...firstOf(others)].slice(0, WORK_METRICS_LIMITS.namesMax);
    return readEach(names, offered.size + others.length, async (name) => {
      const path = `${root}/${folder}/${name}`;
      const [record, more] = await Promise.all([this.#data(roleRecordPath(path)), readMore(path)]);
      return { ...roleFigures(record), ...more, isOffered: offered.has(name) };
    });
  }

  /** The znode names of the jobs that some replica offers to run; see `Placement`. */
  async #offered(candidates: string): Promise<ReadonlySet<string>> {
    const replicas = await this.#children(candidates);
    const offers = await Promise.all(replicas.map((id) => this.#data(`${candidates}/${id}`)));
    const names = offers.flatMap((data) => decodeRecord<{ names: unknown }>(data)?.names);
    return new Set(names.filter((name) => typeof name === 'string').map(encodeName));
  }

  async #children(path: string): Promise<readonly string[]> {
    return (await this.#context.client.getChildren(path).catch(ignoreMissing))?.children ?? [];
  }

  async #data(path: string): Promise<Buffer | undefined> {
    return (await this.#context.client.getData(path).catch(ignoreMissing))?.data;
  }
}

function ignoreMissing(error: unknown): undefined {
  if (isClientError(error, 'noNode')) return undefined;
  throw error;
}

/** Every replica chooses the same names. */
function firstOf(names: Iterable<string>): readonly string[] {
  const first = new FirstItems(WORK_METRICS_LIMITS.namesMax, byCodeUnits);
  for (const name of names) first.add(name);
  return first.items;
}

/** A name that cannot be read, as with an ACL, counts as omitted and does not hide the others. */
async function readEach<Figures>(
  names: readonly string[],
  total: number,
  read: (name: string) => Promise<Figures>,
): Promise<Named<Figures>> {
  const figures = new Map<string, Figures>();
  for (const chunk of chunksOf(names, WORK_METRICS_LIMITS.namesAtOnce)) {
    for (const [at, result] of (await Promise.allSettled(chunk.map(read))).entries()) {
      if (result.status === 'fulfilled') figures.set(decodeName(chunk[at]!), result.value);
      else if (isTransient(result.reason)) throw result.reason;
    }
  }
  return { figures, omitted: total - figures.size };
}
