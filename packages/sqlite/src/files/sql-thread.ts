import { dirname } from 'node:path';
import { Worker } from 'node:worker_threads';
import { realTime } from '@bellwether/basics';
import { type FileCalls, OWN_CALLS, threadOptions } from '@bellwether/cluster/internal';
import { FILE_LIMITS } from '../limits.ts';
import { loadDriver } from '../sql/driver.ts';
import { atStatement, CANNOT_OPEN, translate } from '../sql/failures.ts';
import { quoteText } from '../sql/values.ts';
import {
  type Access,
  type Failure,
  type Reply,
  type Request,
  serveRequests,
} from './thread-program.ts';

/** How long a ThreadConnection waits for a lock. */
const BUSY_MS = 1000;

/** SQL that runs on a connection of its own, which is closed afterwards. It may run twice. */
interface Job {
  /** An existing database. */
  readonly file: string;
  readonly script: string;
}

/** A string, because a bundle has no file for it. */
const threadSource = (): string => `(${String(serveRequests)})()`;

function rowsOf(reply: Reply): unknown[][] {
  if ('rows' in reply) return reply.rows;
  const { at = 0, ...failure } = reply.failure;
  throw atStatement(translate(Object.assign(new Error(failure.message), failure)), at);
}

/** Runs jobs in order on a thread that exists, and keeps the process alive, only as needed. */
class SqlThread {
  readonly #waiting: ((reply: Reply) => void)[] = [];
  #worker: Worker | undefined;
  #idleTimer: NodeJS.Timeout | undefined;
  readonly #idleMs: number | undefined;

  /** @param idleMs the time after which an idle thread ends by itself */
  constructor(idleMs?: number) {
    this.#idleMs = idleMs;
  }

  /** @throws as a Connection does */
  async run(job: Job): Promise<unknown[]> {
    try {
      return await this.request({ type: 'job', ...job });
    } catch (error) {
      // The thread may have lacked descriptors that were closed before its reply arrived.
      if (!String((error as Failure).code).startsWith(CANNOT_OPEN)) throw error;
      return this.request({ type: 'job', ...job });
    }
  }

  async request(request: Request): Promise<unknown[][]> {
    realTime.clearTimeout(this.#idleTimer);
    const worker = (this.#worker ??= this.#start());
    worker.ref();
    worker.postMessage(request);
    return rowsOf(await new Promise<Reply>((resolve) => this.#waiting.push(resolve)));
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
    const worker = new Worker(threadSource(), options);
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
    if (this.#idleMs === undefined) return;
    this.#idleTimer = realTime.setTimeout(() => this.end(), this.#idleMs).unref();
  }
}

/** Checkpoints all databases of the process. */
export const checkpointThread = /* @__PURE__ */ new SqlThread(FILE_LIMITS.threadIdleMs);

/** A connection for trusted SQL on another thread. Its methods throw as a Connection does. */
export interface ThreadConnection {
  /** For all other access to its files. */
  readonly files: FileCalls;
  /** Closes the current file, and opens this one. */
  open(file: string, access: Access): Promise<void>;
  close(): Promise<void>;
  exec(script: string): Promise<void>;
  /** An SqlError has the position of its script as `statementIndex`. */
  execEach(scripts: readonly string[]): Promise<void>;
  /** The columns need distinct names. */
  query<Row = unknown[]>(sql: string): Promise<Row[]>;
  /** Adds a function that compiles, but fails when it is called. */
  declare(name: string): Promise<void>;
  /** Replaces the contents of another database, in one transaction. */
  copyTo(file: string): Promise<void>;
}

/** Undefined if `files` has no process of its own. The thread ends with that process. */
async function threadBeside(
  files: FileCalls,
  file: string,
): Promise<Pick<SqlThread, 'request' | 'end'> | undefined> {
  const ask = await files.startThread?.(threadSource(), loadDriver().specifier, file);
  if (ask === undefined) return undefined;
  const request = async (it: Request) => rowsOf((await ask(it)) as Reply);
  // The system's directory may be read-only, or on the full disk. The setting is for the process.
  const script = `PRAGMA temp_store_directory = ${quoteText(dirname(file))}`;
  await request({ type: 'job', file, script });
  return { request, end: () => undefined };
}

/**
 * Gives long work its own thread, so that it delays no checkpoint.
 *
 * @param signal ends the work before its next statement
 * @param files has the thread in its process, if `first` is a private file on a mount that may hang
 */
export async function withThread<T>(
  first: string,
  firstAccess: Access,
  work: (connection: ThreadConnection) => Promise<T>,
  signal?: AbortSignal,
  files = OWN_CALLS,
): Promise<T> {
  const thread = (await threadBeside(files, first)) ?? new SqlThread();
  const ask = async (request: Request): Promise<unknown[]> => {
    signal?.throwIfAborted();
    return thread.request(request);
  };
  const perform = async (request: Request): Promise<void> => void (await ask(request));
  let isOpen = false;
  const close = async (): Promise<void> => {
    if (isOpen) await thread.request({ type: 'close' });
    isOpen = false;
  };
  const connection: ThreadConnection = {
    files,
    async open(file, access) {
      await close();
      await ask({ type: 'open', file, access });
      isOpen = true;
      await connection.exec(`PRAGMA busy_timeout = ${BUSY_MS}`);
    },
    close,
    exec: (script) => connection.execEach([script]),
    execEach: (scripts) => perform({ type: 'exec', scripts }),
    query: <Row>(sql: string) => ask({ type: 'query', sql }) as Promise<Row[]>,
    declare: (name) => perform({ type: 'declare', name }),
    copyTo: (file) => perform({ type: 'copy', file }),
  };
  try {
    await connection.open(first, firstAccess);
    return await work(connection);
  } finally {
    await close().finally(() => thread.end());
  }
}
