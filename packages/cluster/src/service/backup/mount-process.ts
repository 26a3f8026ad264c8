/*
 * Backups often go to a network mount, where a call may never return. It would keep its thread for
 * good, even one of the pool that the log needs, and no process exits while it has such a thread.
 * So a child process makes these calls, and is killed if one takes too long.
 */
import type { ChildProcess } from 'node:child_process';
import { dirname, resolve } from 'node:path';
import { realTime } from '@bellwether/basics';
import { PRIVATE_FILE } from '@bellwether/storage';
import { ClusterError } from '../../shared/errors.ts';
import { type AskThread, type CallName, type FileCalls } from './file-calls.ts';
import { OWN_CALLS, succeeds } from './file-calls.ts';

const CALL_MS_MAX = 60_000;
/** While its owner stops, a call gets only the time to remove an unfinished file. */
const LAST_CALL_MS_MAX = 1_000;
const CHECK_MS = 250;
/** Standard output, and paths that mean something else in another process. */
const OF_THIS_PROCESS = /^(?:-$|\/dev\/(?:std|fd\/)|\/proc\/)/;
/** A call that takes this long counts against its directory, until it or its process has ended. */
const STUCK_MS = 5_000;
/** A process that waits in the kernel may outlive SIGKILL. No more are added to this many. */
const STUCK_MAX = 4;

/** It runs as text, so it needs no file that a bundler could omit. */
const PROGRAM = `
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
let worker, failure, onNews;
const messages = [];
const thread = {
  start(source, workerData, done) {
    worker = new (require('worker_threads').Worker)(source, { eval: true, workerData });
    worker.on('message', (message) => (messages.push(message), onNews?.()));
    worker.on('error', (error) => ((failure = error), onNews?.()));
    done();
  },
  post: (message, done) => done(null, worker.postMessage(message)),
  receive(done) {
    const timer = setTimeout(() => onNews(), ${CHECK_MS});
    onNews = () => (clearTimeout(timer), (onNews = null), done(failure, ...messages.splice(0)));
    if (failure || messages.length > 0) onNews();
  },
};
const find = (name) => name.split('.').reduce((it, key) => it[key], { ...require('fs'), thread });
process.on('message', ({ name, args }) => {
  const done = (error, ...values) =>
    process.send({ values, error: error && { ...error, message: error.message } });
  try { find(name)(...args, done); } catch (error) { done(error); }
});
process.send({});`;

type Name = CallName | `thread.${'start' | 'post' | 'receive'}`;

interface Reply {
  readonly values?: readonly unknown[];
  readonly error?: { readonly message: string } | null;
}

const stuck = new Set<MountProcess>();

/** The file operations of one task, one at a time. Call `end` when it is done. */
export class MountProcess implements FileCalls {
  readonly #path: string;
  readonly #directory: string;
  readonly #isStopping: () => boolean;
  /** Resolves with undefined where no process can be started, as in a single executable. */
  #child: Promise<ChildProcess | undefined> | undefined;
  /** Without a process, a stuck call keeps one of the few threads of the pool. */
  #stuckMax = STUCK_MAX;
  #failure: Error | undefined;
  #hasEnded = false;
  #lastCall: Promise<unknown> = Promise.resolve();

  /** @param path for messages: the directory, or a file in it */
  constructor(directory: string, isStopping: () => boolean, path = directory) {
    this.#path = path;
    this.#directory = directory;
    this.#isStopping = isStopping;
  }

  /** True once a call has taken too long. All further ones fail. */
  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  call(name: Name, ...args: readonly unknown[]): Promise<readonly unknown[]> {
    const reply = this.#lastCall.then(() => this.#call(name, args));
    this.#lastCall = reply.catch(() => undefined);
    return reply;
  }

  async startThread(source: string, data: unknown, file: string): Promise<AskThread | undefined> {
    if ((await this.#start()) === undefined) return undefined;
    await this.call('thread.start', source, data);
    return async (message) => {
      await this.call('thread.post', message);
      for (;;) {
        const replies = await this.call('thread.receive');
        if (replies.length > 0) return replies[0];
        if (this.#isStopping()) throw (this.#failure ??= this.#failed('was given up'));
        // The work may take any time, so a change that needs the mount tells it from a hang.
        await succeeds(this.call('chmod', file, PRIVATE_FILE.mode));
      }
    };
  }

  async end(): Promise<void> {
    this.#hasEnded = true;
    const child = await this.#child;
    if (child === undefined) return;
    if (!child.kill('SIGKILL')) return void stuck.delete(this);
    // A container may have no init process that collects orphans. But an exit can hang as well.
    await new Promise<void>((onDone) => {
      const leave = (): void => {
        stuck.add(this);
        child.unref();
        if (child.connected) child.disconnect();
        onDone();
      };
      const timer = realTime.setTimeout(leave, LAST_CALL_MS_MAX);
      child.once('exit', () => {
        realTime.clearTimeout(timer);
        stuck.delete(this);
        onDone();
      });
    });
  }

  #start(): Promise<ChildProcess | undefined> {
    // A stream may read ahead of a reader that has finished.
    if (this.#hasEnded) throw this.#failed('is no longer in use');
    if (this.#child === undefined) {
      const others = [...stuck].filter((it) => it.#directory === this.#directory);
      if (others.some((it) => others.length >= it.#stuckMax))
        this.#failure ??= this.#failed('does not respond: check its mount');
    }
    if (this.#failure !== undefined) throw this.#failure;
    return (this.#child ??= startChild());
  }

  async #call(name: Name, args: readonly unknown[]): Promise<readonly unknown[]> {
    const { error, values = [] } = await this.#ask(await this.#start(), name, args);
    if (error) throw Object.assign(new Error(error.message), error, { message: error.message });
    return values;
  }

  #ask(child: ChildProcess | undefined, name: Name, args: readonly unknown[]): Promise<Reply> {
    return new Promise((onReply, onFailed) => {
      // Counted in checks, so that a pause of this process blames no mount.
      let waitedMs = 0;
      const end = (reply: Reply | string): void => {
        realTime.clearTimeout(timer);
        child?.off('message', onReturn).off('exit', onExit);
        if (typeof reply === 'string') onFailed((this.#failure = this.#failed(reply)));
        else onReply(reply);
      };
      const onReturn = (reply: Reply | string): void => {
        stuck.delete(this);
        end(reply);
      };
      const onExit = (): void => onReturn('was being accessed by a process that has been killed');
      const timer = realTime.setInterval(() => {
        waitedMs += CHECK_MS;
        const limitMs = this.#isStopping() || this.#hasEnded ? LAST_CALL_MS_MAX : CALL_MS_MAX;
        if (waitedMs >= Math.min(STUCK_MS, limitMs)) stuck.add(this);
        if (waitedMs >= limitMs) end(`has not responded for ${waitedMs / 1000} s: check its mount`);
      }, CHECK_MS);
      if (child === undefined) {
        this.#stuckMax = 1;
        return void OWN_CALLS.call(name as CallName, ...args).then(
          (values) => onReturn({ values }),
          (error: Error) => onReturn({ error }),
        );
      }
      child.once('message', onReturn).once('exit', onExit);
      child.send({ name, args }, (error) => error && onExit());
    });
  }

  #failed(fault: string): Error {
    return new ClusterError('BACKUP_FAILED', `${this.#path} ${fault}`);
  }
}

function startChild(): Promise<ChildProcess | undefined> {
  return new Promise<ChildProcess | undefined>((onStarted) => {
    // Such an executable would start the application again.
    const isExecutable = 'pkg' in process || process.getBuiltinModule('node:sea').isSea();
    if (isExecutable || 'bun' in process.versions || 'deno' in process.versions)
      return onStarted(undefined);
    const { spawn } = process.getBuiltinModule('node:child_process');
    const child = spawn(process.execPath, ['--input-type=commonjs', '--eval', PROGRAM], {
      env: { ...process.env, ELECTRON_RUN_AS_NODE: '1', NODE_OPTIONS: '', NODE_EXTRA_CA_CERTS: '' },
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      serialization: 'advanced',
      windowsHide: true,
    });
    child.once('message', () => onStarted(child));
    child.on('error', () => onStarted(undefined)).once('exit', () => onStarted(undefined));
  }).catch(() => undefined);
}

/** Gives `use` the calls with which a running node may touch a path of the user's. */
export async function withMount<T>(
  path: string,
  signal: AbortSignal | undefined,
  use: (files: FileCalls) => Promise<T>,
): Promise<T> {
  if (OF_THIS_PROCESS.test(path)) return await use(OWN_CALLS);
  const mount = new MountProcess(dirname(resolve(path)), () => signal?.aborted === true, path);
  try {
    return await use(mount);
  } finally {
    await mount.end();
  }
}
