/*
 * An embedded node shares libuv's thread pool with its user's program, whose password hashes, file
 * reads and compression would queue ahead of the log. So it has threads of its own, which make
 * blocking calls. Jobs and wake-ups go through shared memory, which costs as little as the pool
 * does; messages carry only new buffers and errors.
 */
/// <reference lib="es2024.sharedmemory" />
import {
  MessageChannel,
  receiveMessageOnPort,
  Worker,
  type MessagePort,
} from 'node:worker_threads';
import type { BackgroundIo, DurableWrite, OnDone } from '@bellwether/storage';
import { LIMITS } from '../../shared/limits.ts';
import { threadOptions } from '../../shared/channel/thread-options.ts';

/** The fields of the job in shared memory. `newBuffer` and `failed` are 1 when a message waits. */
const FIELD = { descriptor: 0, position: 1, length: 2, flush: 3, newBuffer: 4, failed: 5 } as const;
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
  /** One element, always 0: it is notified once for each job. */
  readonly finished: Int32Array;
  readonly job: Float64Array;
  readonly port: MessagePort;
  readonly field: typeof FIELD;
  readonly flush: typeof FLUSH;
}

/** A cloned error loses its own properties, so they are sent separately. */
type Failure = Pick<NodeJS.ErrnoException, 'message' | 'code' | 'errno' | 'syscall'>;

/**
 * One thread for a node's log writes, and one for flushes that may be slow. The second is rarely
 * needed and takes a few MiB, so it exits when idle.
 */
export class DedicatedIo implements BackgroundIo {
  #writer = new IoThread('log-writer');
  #flusher: IoThread | undefined;
  #idleTimer: NodeJS.Timeout | undefined;

  write({ descriptor, bytes, position, needsFlush }: DurableWrite, onDone: OnDone): void {
    const flush = needsFlush ? FLUSH.data : FLUSH.none;
    if (this.#writer.hasFailed) this.#writer = new IoThread('log-writer');
    this.#writer.run({ descriptor, bytes, position, flush, onDone });
  }

  flush(descriptor: number, onDone: OnDone): void {
    if (this.#flusher?.hasFailed === true) this.#flusher = undefined;
    this.#flusher ??= new IoThread('file-flusher');
    this.#flusher.run({ descriptor, bytes: NO_BYTES, position: 0, flush: FLUSH.all, onDone });
    this.#idleTimer ??= setTimeout(() => this.#onQuiet(), LIMITS.flusherIdleMs).unref();
    this.#idleTimer.refresh();
  }

  #onQuiet(): void {
    if (this.#flusher?.endIfIdle() === true) this.#flusher = undefined;
    else this.#idleTimer?.refresh();
  }
}

/** Runs jobs in order. It ends with the thread that started it, and does not keep that alive. */
class IoThread {
  readonly #submitted = new Int32Array(new SharedArrayBuffer(4));
  readonly #finished = new Int32Array(new SharedArrayBuffer(4));
  readonly #job = new Float64Array(new SharedArrayBuffer(8 * Object.keys(FIELD).length));
  readonly #port: MessagePort;
  readonly #worker: Worker;
  /** The first one is running. */
  readonly #jobs: Job[] = [];
  #buffer: Uint8Array = NO_BYTES;
  #failure: Error | undefined;

  constructor(name: string) {
    const { port1, port2: port } = new MessageChannel();
    const memory = { submitted: this.#submitted, finished: this.#finished, job: this.#job };
    const workerData: Shared = { ...memory, port, field: FIELD, flush: FLUSH };
    // From a string: a bundle has no file for it, and loading a file would wait for the pool.
    const options = { ...threadOptions(), eval: true, workerData, transferList: [port], name };
    this.#port = port1;
    this.#worker = new Worker(`(${String(serveJobs)})()`, options);
    this.#worker.on('error', (error: Error) => this.#onFailed(error)).unref();
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  run(job: Job): void {
    if (this.#failure !== undefined) return void setImmediate(job.onDone, this.#failure);
    if (this.#jobs.push(job) === 1) this.#submit(job);
  }

  /** @returns true if the thread was terminated */
  endIfIdle(): boolean {
    if (this.#jobs.length > 0) return false;
    void this.#worker.terminate();
    return true;
  }

  #submit({ descriptor, bytes, position, flush }: Job): void {
    const job = this.#job;
    job[FIELD.descriptor] = descriptor;
    job[FIELD.position] = position;
    job[FIELD.length] = bytes.length;
    job[FIELD.flush] = flush;
    job[FIELD.newBuffer] = Number(this.#resizeFor(bytes.length));
    job[FIELD.failed] = 0;
    this.#buffer.set(bytes);
    void (Atomics.waitAsync(this.#finished, 0, 0).value as Promise<string>).then(this.#onFinished);
    Atomics.add(this.#submitted, 0, 1);
    Atomics.notify(this.#submitted, 0);
  }

  /** @returns true if the buffer was replaced */
  #resizeFor(length: number): boolean {
    const size = this.#buffer.length;
    const wanted = Math.max(length, LIMITS.ioBufferBytes);
    if (length <= size && size <= 2 * wanted) return false;
    this.#buffer = new Uint8Array(new SharedArrayBuffer(wanted));
    this.#port.postMessage(this.#buffer);
    return true;
  }

  readonly #onFinished = (): void => {
    const error = this.#job[FIELD.failed] === 1 ? this.#receiveError() : undefined;
    const done = this.#jobs.shift();
    const [next] = this.#jobs;
    if (next !== undefined) this.#submit(next);
    done?.onDone(error);
  };

  #receiveError(): Error {
    const failure = receiveMessageOnPort(this.#port)!.message as Failure;
    return Object.assign(new Error(failure.message), failure);
  }

  /** The thread could not start. */
  #onFailed(error: Error): void {
    // Each thread needs descriptors. Node.js names the system's error only in the message.
    if (/E[MN]FILE/.test(error.message)) Object.assign(error, { code: 'EMFILE' });
    this.#failure = error;
    for (const job of this.#jobs.splice(0)) job.onDone(error);
  }
}

/**
 * The whole program of an I/O thread. It runs from its source text, so it cannot use outer names.
 */
function serveJobs(): void {
  const fs = process.getBuiltinModule('fs');
  const threads = process.getBuiltinModule('worker_threads');
  const { submitted, finished, job, port, field, flush } = threads.workerData as Shared;
  let buffer: Uint8Array = new Uint8Array(0);
  for (let done = 0; ; done = (done + 1) | 0) {
    // The notification of the previous job may come after that job is done.
    while (Atomics.load(submitted, 0) === done) Atomics.wait(submitted, 0, done);
    if (job[field.newBuffer] === 1) buffer = threads.receiveMessageOnPort(port)!.message;
    const descriptor = job[field.descriptor]!;
    const length = job[field.length]!;
    try {
      for (let at = 0; at < length;) {
        at += fs.writeSync(descriptor, buffer, at, length - at, job[field.position]! + at);
      }
      if (job[field.flush] === flush.data) fs.fdatasyncSync(descriptor);
      if (job[field.flush] === flush.all) fs.fsyncSync(descriptor);
    } catch (error) {
      const { message, code, errno, syscall } = error as Failure;
      port.postMessage({ message, code, errno, syscall });
      job[field.failed] = 1;
    }
    Atomics.notify(finished, 0);
  }
}
