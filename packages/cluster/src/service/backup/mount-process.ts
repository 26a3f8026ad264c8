/*
 * Backups often go to a network mount, where a call may never return. It would keep its thread for
 * good, even one of the pool that the log needs, and no process exits while it has such a thread.
 * So a child process makes these calls, and is killed if one takes too long.
 */
import type { ChildProcess } from 'node:child_process';
import { dirname, resolve } from 'node:path';
import { realTime } from '@bellwether/basics';
import { ClusterError } from '../../shared/errors.ts';
import { type CallName, type FileCalls, OWN_CALLS, succeeds } from './file-calls.ts';

const CALL_MS_MAX = 60_000;
/** While its owner stops, a call gets only the time to remove an unfinished file. */
const LAST_CALL_MS_MAX = 1_000;
const CHECK_MS = 250;
/** Standard output, and paths that mean something else in another process. */
const OF_THIS_PROCESS = /^(?:-$|\/dev\/(?:std|fd\/)|\/proc\/)/;
/** A process that waits in the kernel may outlive SIGKILL. No more are added to this many. */
const UNDEAD_MAX = 4;

/** It runs as text, so it needs no file that a bundler could omit. */
const PROGRAM = `
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
const find = (name) => name.split('.').reduce((owner, key) => owner[key], require('fs'));
process.on('message', ({ name, args }) => find(name)(...args, (error, ...values) => {
  process.send({ values, error: error && { ...error, message: error.message } });
}));
process.send({});`;

interface Reply {
  readonly values?: readonly unknown[];
  readonly error?: { readonly message: string } | null;
}

const undead = new Set<ChildProcess>();

/** The file operations of one task, one at a time. Call `end` when it is done. */
export class MountProcess implements FileCalls {
  readonly #path: string;
  readonly #isStopping: () => boolean;
  /** Resolves with undefined where no process can be started, as in a single executable. */
  #child: Promise<ChildProcess | undefined> | undefined;
  #failure: Error | undefined;
  #hasEnded = false;
  #lastCall: Promise<unknown> = Promise.resolve();

  /** @param path for messages */
  constructor(path: string, isStopping: () => boolean = () => false) {
    this.#path = path;
    this.#isStopping = isStopping;
  }

  /** True once a call has taken too long. All further ones fail. */
  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  call(name: CallName, ...args: readonly unknown[]): Promise<readonly unknown[]> {
    const reply = this.#lastCall.then(() => this.#call(name, args));
    this.#lastCall = reply.catch(() => undefined);
    return reply;
  }

  async #call(name: CallName, args: readonly unknown[]): Promise<readonly unknown[]> {
    // A stream may read ahead of a reader that has finished.
    if (this.#hasEnded) throw this.#failed('is no longer in use');
    if (undead.size >= UNDEAD_MAX) this.#failure ??= this.#failed('does not respond');
    if (this.#failure !== undefined) throw this.#failure;
    const child = await (this.#child ??= startChild());
    const { error, values = [] } = await this.#ask(child, name, args);
    if (error) throw Object.assign(new Error(error.message), error, { message: error.message });
    return values;
  }

  async end(): Promise<void> {
    const child = await this.#child;
    this.#child = undefined;
    this.#hasEnded = true;
    if (child === undefined || !child.kill('SIGKILL')) return;
    const exited = new Promise((onExit) => child.once('exit', onExit));
    // A container may have no init process that collects orphans.
    if (!this.hasFailed) return void (await exited);
    undead.add(child);
    void exited.then(() => undead.delete(child));
    child.unref();
    if (child.connected) child.disconnect();
  }

  #ask(child: ChildProcess | undefined, name: CallName, args: readonly unknown[]): Promise<Reply> {
    return new Promise((onReply, onFailed) => {
      // Counted in checks, so that a pause of this process blames no mount.
      let waitedMs = 0;
      const end = (reply: Reply | string): void => {
        realTime.clearTimeout(timer);
        child?.off('message', end).off('exit', onExit);
        if (typeof reply === 'string') onFailed((this.#failure = this.#failed(reply)));
        else onReply(reply);
      };
      const onExit = (): void => end('was being accessed by a process that has been killed');
      const timer = realTime.setInterval(() => {
        waitedMs += CHECK_MS;
        if (waitedMs >= (this.#isStopping() ? LAST_CALL_MS_MAX : CALL_MS_MAX))
          end(`has not responded for ${waitedMs / 1000} s: check its mount`);
      }, CHECK_MS);
      if (child === undefined) {
        const onError = (error: Error): void => end({ error });
        return void OWN_CALLS.call(name, ...args).then((values) => end({ values }), onError);
      }
      child.once('message', end).once('exit', onExit);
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
  const mount = new MountProcess(path, () => signal?.aborted === true);
  try {
    return await use(mount);
  } finally {
    await mount.end();
  }
}

/**
 * Resolves when the file system of `file` has answered, even with an error. It is for a node that
 * has to touch a path of the user's itself.
 *
 * @throws ClusterError BACKUP_FAILED
 */
export function untilMountResponds(file: string): Promise<void> {
  return withMount(file, undefined, async (files) => {
    // No cache answers `statfs`. A directory that does not exist yet is on the mount of its parent.
    for (let path = resolve(file); path !== dirname(path); path = dirname(path))
      if (await succeeds(files.call('statfs', path))) return;
  });
}
