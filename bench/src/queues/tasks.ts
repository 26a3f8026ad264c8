// A replica's part of the queue benchmark.
import { openSync, writeSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { App } from 'bellwether';
import { machineMs } from '../app/load.ts';
import { openSubject, type Subject, type SubjectSpec } from './subjects.ts';

export type PutMode = 'single' | 'bulk';

/** What a run does besides being counted: nothing, put a new item, or record the item's wait. */
type Job = 'empty' | 'refill' | 'timed';

const PUTS_IN_FLIGHT = 100;
const BULK_ITEMS = 500;
/** Between two lone calls. */
export const IDLE_MS = 10;
/** Each process numbers its items from its pid times this. */
const IDS_EACH = 1e9;

const subjects = new Map<string, Subject>();
const refills = new Set<Promise<unknown>>();
const waitsMs: number[] = [];
let subject: Subject;
let stop: () => Promise<unknown>;
let job: Job = 'empty';
let journal: number | undefined;
let lastId = process.pid * IDS_EACH;
let runs = 0;

function record(event: 'put' | 'run', id: number): void {
  if (journal !== undefined) writeSync(journal, `${event} ${id} ${process.pid} ${machineMs()}\n`);
}

async function putOne(): Promise<void> {
  const id = ++lastId;
  await subject.put(id);
  record('put', id);
}

function run(value: number): void {
  runs += 1;
  record('run', value);
  if (job === 'timed') waitsMs.push(machineMs() - value);
  if (job !== 'refill') return;
  // A put that fails ends the process, and with it the benchmark.
  const refill: Promise<unknown> = putOne().then(() => refills.delete(refill));
  refills.add(refill);
}

async function putItems(count: number, mode: PutMode): Promise<void> {
  let left = count;
  if (mode === 'single') {
    const produce = async (): Promise<void> => {
      while (left-- > 0) await putOne();
    };
    return void (await Promise.all(Array.from({ length: PUTS_IN_FLIGHT }, produce)));
  }
  for (; left > 0; left -= BULK_ITEMS) {
    await subject.putMany(Array.from({ length: Math.min(left, BULK_ITEMS) }, () => ++lastId));
  }
}

/** Returns the duration of each call. The cluster is idle for `idleMs` before each. */
async function callAlone(
  ms: number,
  call: () => Promise<unknown>,
  idleMs = IDLE_MS,
): Promise<number[]> {
  const timesMs: number[] = [];
  for (const endMs = machineMs() + ms; machineMs() < endMs;) {
    const sinceMs = machineMs();
    await call();
    timesMs.push(machineMs() - sinceMs);
    if (idleMs > 0) await sleep(idleMs);
  }
  return timesMs;
}

export const queueTasks = (app: () => App, entry: URL) => ({
  /** @param journalFile gets a line for each run, and for each acknowledged single put */
  async selectQueue(spec: SubjectSpec, journalFile?: string): Promise<void> {
    subject = subjects.get(spec.kind) ?? (await openSubject(app(), spec, entry));
    subjects.set(spec.kind, subject);
    if (typeof journalFile === 'string') journal = openSync(journalFile, 'a');
  },

  async startWorkers(concurrency: number, given: Job): Promise<void> {
    job = given;
    runs = 0;
    stop = await subject.work(run, concurrency);
  },

  async stopWorkers(): Promise<void> {
    await stop();
    await Promise.all(refills);
  },

  async stopRefills(): Promise<void> {
    job = 'empty';
    await Promise.all(refills);
  },

  async writeAlone(ms: number, idleMs?: number): Promise<number[]> {
    const { client } = app();
    await client.ensurePath('/lone');
    return callAlone(ms, () => client.setData('/lone', 'x'), idleMs);
  },

  putItems,
  putAlone: (ms: number) => callAlone(ms, () => subject.put(machineMs())),
  takeWaits: async () => waitsMs.splice(0),
  countRuns: async () => runs,
  queueSize: () => subject.size(),
});
