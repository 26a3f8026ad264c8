import type { ChildProcess } from 'node:child_process';
import { resolve as resolvePath } from 'node:path';
import {
  clearTimer,
  onceAborted,
  containerMemoryBytes,
  realTime,
  setTimer,
} from '@bellwether/basics';
import { threadOptions } from '@bellwether/cluster/internal';
import { SqlError } from '../errors.ts';
import type { Store } from '../files/store.ts';
import { TIME_LIMITS } from '../limits.ts';
import { usableMemoryBytes } from '../memory.ts';
import { loadDriver } from '../sql/driver.ts';
import { Postponed } from '../sql/failures.ts';
import { restoreThrown } from '../thrown.ts';
import type { Log } from '../timing.ts';
import type { Calls } from './calls.ts';
import type { Reply, Request } from './messages.ts';
import { programSource } from './program.ts';

/** The process was killed, for example for lack of memory. */
export class ProcessEnded extends Error {}

/** The error for a statement that has not been committed. */
export const interrupted = ({ message }: ProcessEnded): SqlError =>
  new SqlError('SQLITE_INTERRUPT', `the statement was interrupted, because ${message}`);

interface Waiter {
  resolve(value: unknown): void;
  reject(error: unknown): void;
}

export interface Limit {
  readonly limitMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Returns the error for the caller. */
  onTimedOut(): Error;
}

/** A child process that runs SQL on one database. It exists only while it is needed. */
export class SqlProcess {
  readonly #store: Store;
  readonly #log: Log;
  #child: ChildProcess | undefined;
  #waiters: Waiter[] = [];
  #exited: Promise<void> = Promise.resolve();
  #endedBy: unknown;
  #idleTimer: NodeJS.Timeout | undefined;
  #failedMs = -Infinity;
  #isClosed = false;

  constructor(store: Store, log: Log) {
    this.#store = store;
    this.#log = log;
  }

  get isRunning(): boolean {
    return this.#child !== undefined;
  }

  /** Returns false if there can be no process. The caller then runs its SQL itself. */
  async start(): Promise<boolean> {
    if (this.isRunning) return true;
    await this.#exited;
    if (this.#isClosed) throw this.#endedBy;
    if (realTime.nowMs() - this.#failedMs < TIME_LIMITS.processRetryMs) return false;
    try {
      this.#spawn();
      const file = resolvePath(this.#store.files.path);
      const opened = this.call('open', loadDriver().specifier, file, usableMemoryBytes());
      const onTimedOut = (): Error => new Error('it does not answer');
      await this.within({ limitMs: TIME_LIMITS.processStartMsMax, onTimedOut }, opened);
    } catch (error) {
      await this.end();
      if (this.#isClosed) throw error;
      if (this.#failedMs < 0) this.#log(cannotStart(error), 'warn');
      this.#failedMs = realTime.nowMs();
      return false;
    }
    // The process opens the files by their names, and would create missing ones.
    if (this.#store.files.lostPath !== undefined) await this.end();
    this.#store.files.checkIdentity();
    return true;
  }

  /** Calls are answered in order. @throws the call's error; ProcessEnded; the reason of `end` */
  call<Name extends keyof Calls>(
    name: Name,
    ...args: Parameters<Calls[Name]>
  ): Promise<ReturnType<Calls[Name]>> {
    return new Promise((resolve, reject) => {
      const child = this.#child;
      if (child === undefined) throw this.#endedBy;
      child.ref();
      // A failure to send ends in the event 'exit'.
      child.send({ name, args } satisfies Request, () => undefined);
      this.#waiters.push({ resolve, reject });
    });
  }

  /** Awaits a call, and kills the process at the limit. */
  async within<T>(limit: Limit, call: Promise<T>): Promise<T> {
    const { limitMs, signal } = limit;
    let isPending = true;
    // After a blocked event loop, the reply may be waiting.
    const onTime = (): unknown =>
      realTime.setImmediate(() => void (isPending && this.end(limit.onTimedOut())));
    const timer = setTimer(onTime, limitMs);
    const stopListening = signal && onceAborted(signal, () => void this.end(signal.reason));
    if (signal?.aborted === true) void this.end(signal.reason);
    try {
      return await call;
    } finally {
      isPending = false;
      clearTimer(timer);
      stopListening?.();
    }
  }

  /** Resolves, and rejects the pending calls, once the process has let go of the file. */
  end(reason: unknown = new ProcessEnded('the SQL process was ended')): Promise<void> {
    realTime.clearTimeout(this.#idleTimer);
    const child = this.#child;
    if (child === undefined) return this.#exited;
    this.#child = undefined;
    this.#endedBy = reason;
    child.ref();
    if (child.pid !== undefined) child.kill('SIGKILL');
    return this.#exited;
  }

  close(reason: unknown): Promise<void> {
    this.#isClosed = true;
    this.#endedBy = reason;
    return this.end(reason);
  }

  #spawn(): void {
    const child = spawnProgram(this.#store);
    const waiters: Waiter[] = (this.#waiters = []);
    this.#child = child;
    this.#exited = new Promise((resolve) => {
      const onGone = (why: string): void => {
        if (this.#child === child)
          void this.end(new ProcessEnded(`the SQL process ended (${why})`));
        for (const waiter of waiters.splice(0)) waiter.reject(this.#endedBy);
        resolve();
      };
      child.on('error', ({ message }) => onGone(message));
      child.on('exit', (code, signal) => onGone(signal ?? `exit code ${code}`));
    });
    child.on('message', (reply: Reply) => {
      if (this.#child !== child) return;
      settle(waiters.shift()!, reply);
      if (waiters.length > 0) return;
      child.unref();
      this.#idleTimer?.refresh();
    });
    child.channel?.unref();
    const endIfIdle = (): void => void (waiters.length === 0 && this.end());
    this.#idleTimer = realTime.setTimeout(endIfIdle, TIME_LIMITS.processIdleMs).unref();
  }
}

function spawnProgram(store: Store): ChildProcess {
  // Such an executable would start the application again.
  if ('pkg' in process || process.getBuiltinModule('node:sea').isSea()) {
    throw new Error('the program is a single executable');
  }
  if (containerMemoryBytes() - process.memoryUsage.rss() < TIME_LIMITS.processMemoryBytes) {
    throw new Error('the memory limit leaves no room for it');
  }
  const source = programSource();
  const [directory] = store.reading.query('PRAGMA temp_store_directory').flat();
  const env = {
    ...(threadOptions().env as NodeJS.ProcessEnv),
    ...(typeof directory === 'string' && { SQLITE_TMPDIR: directory }),
    ELECTRON_RUN_AS_NODE: '1',
    NODE_EXTRA_CA_CERTS: '',
  };
  const { spawn } = process.getBuiltinModule('node:child_process');
  const child = spawn(process.execPath, ['-', String(process.pid)], {
    env,
    stdio: ['pipe', 'ignore', 'ignore', 'ipc'],
    serialization: 'advanced',
    windowsHide: true,
  });
  child.stdin?.on('error', () => undefined).end(source);
  return child;
}

function settle(waiter: Waiter, reply: Reply): void {
  if ('thrown' in reply) {
    const error = restoreThrown(reply.thrown);
    const { reason } = Object(error) as Partial<Postponed>;
    waiter.reject(reason === 'locked' ? new Postponed(reason) : error);
  } else if (reply.error === undefined) waiter.resolve(reply.value);
  else waiter.resolve({ ...(reply.value as object), error: restoreThrown(reply.error) });
}

const cannotStart = (error: unknown): string =>
  `cannot start a process for long statements: ${(error as Error).message}. They block the event ` +
  'loop instead, and some have no time limit';
