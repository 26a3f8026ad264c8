import { Worker } from 'node:worker_threads';
import { realTime } from '@bellwether/basics';
import { threadOptions } from '@bellwether/cluster/internal';
import { FILE_LIMITS } from '../limits.ts';
import { loadDriver } from '../sql/driver.ts';
import { CANNOT_OPEN, translate } from '../sql/failures.ts';

/** SQL that runs on a connection of its own, which is closed afterwards. It may run twice. */
export interface Job {
  /** An existing database. */
  readonly file: string;
  readonly script: string;
  /** Runs after the script. The job's result is the first column of its rows. */
  readonly query?: string;
}

interface Failure {
  readonly message: string;
  readonly code: unknown;
  readonly errcode: unknown;
}

type Reply = { readonly values: unknown[] } | { readonly failure: Failure };

/** Runs jobs in order on a thread that exists, and keeps the process alive, only as needed. */
class SqlThread {
  readonly #waiting: ((reply: Reply) => void)[] = [];
  #worker: Worker | undefined;
  #idleTimer: NodeJS.Timeout | undefined;

  /** @throws as a Connection does */
  async run(job: Job): Promise<unknown[]> {
    try {
      return await this.#runOnce(job);
    } catch (error) {
      // The thread may have lacked descriptors that were closed before its reply arrived.
      if (!String((error as Failure).code).startsWith(CANNOT_OPEN)) throw error;
      return this.#runOnce(job);
    }
  }

  async #runOnce(job: Job): Promise<unknown[]> {
    realTime.clearTimeout(this.#idleTimer);
    const worker = (this.#worker ??= this.#start());
    worker.ref();
    worker.postMessage(job);
    const reply = await new Promise<Reply>((resolve) => this.#waiting.push(resolve));
    if ('values' in reply) return reply.values;
    throw translate(Object.assign(new Error(reply.failure.message), reply.failure));
  }

  /** Ends the thread, which must be idle. */
  end(): void {
    realTime.clearTimeout(this.#idleTimer);
    void this.#worker?.terminate();
    this.#worker = undefined;
  }

  #start(): Worker {
    const workerData = loadDriver().specifier;
    const options = { ...threadOptions(), eval: true, workerData, name: 'sqlite' };
    // The main thread has already warned that node:sqlite is experimental.
    options.execArgv?.push('--disable-warning=ExperimentalWarning');
    // From a string, because a bundle has no file for it.
    const worker = new Worker(`(${String(serveJobs)})()`, options);
    worker.on('message', (reply: Reply) => this.#onReply(reply));
    worker.on('error', ({ message }: Error) => {
      this.#worker = undefined;
      // The thread could not start, or load the driver. Both need descriptors.
      const failure = { message, code: CANNOT_OPEN, errcode: undefined };
      for (const resolve of this.#waiting.splice(0)) resolve({ failure });
    });
    return worker;
  }

  #onReply(reply: Reply): void {
    this.#waiting.shift()?.(reply);
    if (this.#waiting.length > 0) return;
    this.#worker?.unref();
    this.#idleTimer = realTime.setTimeout(() => this.end(), FILE_LIMITS.threadIdleMs).unref();
  }
}

/** Checkpoints all databases of the process. */
export const checkpointThread = /* @__PURE__ */ new SqlThread();

/** Runs a long job on its own thread, so that it delays no checkpoint. */
export async function runLongJob(job: Job): Promise<unknown[]> {
  const thread = new SqlThread();
  try {
    return await thread.run(job);
  } finally {
    thread.end();
  }
}

/** What the two drivers have in common. */
type DriverClass = new (file: string) => {
  exec(script: string): unknown;
  prepare(sql: string): { all(): object[] };
  close(): unknown;
};

/** The whole program of the thread. It runs from its source text, so it cannot use outer names. */
function serveJobs(): void {
  const { parentPort, workerData } = process.getBuiltinModule('worker_threads');
  const name = workerData as string;
  const Driver: DriverClass =
    name === 'node:sqlite'
      ? Reflect.get(Object(process.getBuiltinModule(name)), 'DatabaseSync')
      : process.getBuiltinModule('module').createRequire(name)(name);
  // better-sqlite3 loads its addon on first use. If that fails, the thread must end.
  new Driver(':memory:').close();
  parentPort!.on('message', ({ file, script, query }: Job) => {
    let connection: InstanceType<DriverClass> | undefined;
    let reply: Reply;
    try {
      // The drivers would create a missing file.
      process.getBuiltinModule('fs').statSync(file);
      connection = new Driver(file);
      connection.exec(script);
      const rows = query === undefined ? [] : connection.prepare(query).all();
      reply = { values: rows.map((row) => Object.values(row)[0]) };
    } catch (error) {
      const { message, code, errcode } = error as Failure;
      reply = { failure: { message, code, errcode } };
    }
    connection?.close();
    parentPort!.postMessage(reply);
  });
}
