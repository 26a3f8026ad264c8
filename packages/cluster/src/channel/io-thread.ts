/*
 * An embedded node shares libuv's thread pool with its user's program, whose password hashes, file
 * reads and compression would queue ahead of the log. So it has threads of its own, which make
 * blocking calls. A job is passed in shared memory, which is cheaper than a message; the result
 * comes back as a message, because that wakes the event loop.
 */
import { Worker } from 'node:worker_threads';
import type { BackgroundIo, DurableWrite, OnDone } from '@bellwether/storage';
import { LIMITS } from '../limits.ts';
import { threadOptions } from './thread-options.ts';

/** The fields of the job in shared memory. `buffer` is 1 when a message brings a new buffer. */
const FIELD = { descriptor: 0, position: 1, length: 2, flush: 3, buffer: 4 } as const;
const FLUSH = { none: 0, data: 1, all: 2 } as const;
const NO_BYTES = new Uint8Array(0);

interface Job {
  readonly descriptor: number;
  readonly bytes: Uint8Array;
  readonly position: number;
  readonly flush: (typeof FLUSH)[keyof typeof FLUSH];
  readonly onDone: OnDone;
}

/** The `workerData` of an I/O thread. */
interface Shared {
  /** One element: the number of jobs that were submitted, modulo 2^32. */
  readonly submitted: Int32Array;
  readonly job: Float64Array;
  readonly field: typeof FIELD;
  readonly flush: typeof FLUSH;
}

/** A cloned error loses its own properties, so they are sent separately. */
type Failure = Pick<NodeJS.ErrnoException, 'message' | 'code' | 'errno' | 'syscall'>;

/** Flushes snapshots and new segments for all logs of this thread. */
let flusher: IoThread | undefined;

/** The I/O of one log: a thread for its writes, and a shared one for flushes that may take long. */
export class DedicatedIo implements BackgroundIo {
  readonly #writer = new IoThread('log-writer');

  write({ descriptor, bytes, position, needsFlush }: DurableWrite, onDone: OnDone): void {
    const flush = needsFlush ? FLUSH.data : FLUSH.none;
    this.#writer.run({ descriptor, bytes, position, flush, onDone });
  }

  flush(descriptor: number, onDone: OnDone): void {
    flusher ??= new IoThread('file-flusher');
    flusher.run({ descriptor, bytes: NO_BYTES, position: 0, flush: FLUSH.all, onDone });
  }
}

/** Runs jobs in order. It ends with the thread that started it, and does not keep that alive. */
class IoThread {
  readonly #shared: Shared = {
    submitted: new Int32Array(new SharedArrayBuffer(4)),
    job: new Float64Array(new SharedArrayBuffer(8 * Object.keys(FIELD).length)),
    field: FIELD,
    flush: FLUSH,
  };
  readonly #worker: Worker;
  /** The first one is running. */
  readonly #jobs: Job[] = [];
  #buffer: Uint8Array = NO_BYTES;
  #failure: Error | undefined;

  constructor(name: string) {
    // From a string: a bundle has no file for it, and loading a file would wait for the pool.
    const options = { ...threadOptions(), eval: true, workerData: this.#shared, name };
    this.#worker = new Worker(`(${String(serveJobs)})()`, options);
    this.#worker.on('message', (failure: Failure | undefined) => this.#onResult(failure));
    this.#worker.on('error', (error) => this.#onFailed(error));
    this.#worker.unref();
  }

  run(job: Job): void {
    if (this.#failure !== undefined) return void setImmediate(job.onDone, this.#failure);
    if (this.#jobs.push(job) === 1) this.#submit(job);
  }

  #submit({ descriptor, bytes, position, flush }: Job): void {
    const { job, submitted } = this.#shared;
    job[FIELD.descriptor] = descriptor;
    job[FIELD.position] = position;
    job[FIELD.length] = bytes.length;
    job[FIELD.flush] = flush;
    job[FIELD.buffer] = Number(this.#resizeFor(bytes.length));
    this.#buffer.set(bytes);
    Atomics.add(submitted, 0, 1);
    Atomics.notify(submitted, 0);
  }

  /** @returns whether the buffer was replaced */
  #resizeFor(length: number): boolean {
    const size = this.#buffer.length;
    const wanted = Math.max(length, LIMITS.ioBufferBytes);
    if (length <= size && size <= 2 * wanted) return false;
    this.#buffer = new Uint8Array(new SharedArrayBuffer(wanted));
    this.#worker.postMessage(this.#buffer);
    return true;
  }

  #onResult(failure: Failure | undefined): void {
    const done = this.#jobs.shift();
    const [next] = this.#jobs;
    if (next !== undefined) this.#submit(next);
    done?.onDone(failure && Object.assign(new Error(failure.message), failure));
  }

  /** The thread could not start. */
  #onFailed(error: Error): void {
    this.#failure = error;
    for (const job of this.#jobs.splice(0)) job.onDone(error);
  }
}

/** The whole program of an I/O thread. It runs from its text, so it can use nothing around it. */
function serveJobs(): void {
  const fs = process.getBuiltinModule('fs');
  const threads = process.getBuiltinModule('worker_threads');
  const port = threads.parentPort!;
  const { submitted, job, field, flush } = threads.workerData as Shared;
  let buffer: Uint8Array = new Uint8Array(0);
  for (let done = 0; ; done = (done + 1) | 0) {
    // The notification of the previous job may come after that job is done.
    while (Atomics.load(submitted, 0) === done) Atomics.wait(submitted, 0, done);
    if (job[field.buffer] === 1) buffer = threads.receiveMessageOnPort(port)!.message;
    const descriptor = job[field.descriptor]!;
    const length = job[field.length]!;
    let failure: unknown;
    try {
      for (let at = 0; at < length;) {
        at += fs.writeSync(descriptor, buffer, at, length - at, job[field.position]! + at);
      }
      if (job[field.flush] === flush.data) fs.fdatasyncSync(descriptor);
      if (job[field.flush] === flush.all) fs.fsyncSync(descriptor);
    } catch (error) {
      const { message, code, errno, syscall } = error as Failure;
      failure = { message, code, errno, syscall };
    }
    port.postMessage(failure);
  }
}
