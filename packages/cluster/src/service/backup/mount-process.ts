/*
 * Backups often go to a network mount, where a call may never return. It would keep its thread for
 * good, even one of the pool that the log needs, and no process exits while it has such a thread.
 * So a child process makes these calls, and is killed if one takes too long.
 */
import type { ChildProcess } from 'node:child_process';
import fs from 'node:fs';
import { dirname, resolve } from 'node:path';
import { realTime } from '@bellwether/basics';
import { ClusterError } from '../../shared/errors.ts';

const CALL_MS_MAX = 60_000;
/** While its owner stops, a call gets only the time to remove an unfinished file. */
const LAST_CALL_MS_MAX = 1_000;
const CHECK_MS = 250;
const READ_BYTES = 256 * 1024;
/** A process that waits in the kernel may outlive SIGKILL. No more are added to this many. */
const UNDEAD_MAX = 4;

/** It runs as text, so it needs no file that a bundler could omit. */
const PROGRAM = `
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
process.on('message', ({ name, args }) => require('fs')[name](...args, (error, ...values) => {
  process.send({ values, error: error && { ...error, message: error.message } });
}));
process.send({});`;

type Name = 'readdir' | 'mkdir' | 'rm' | 'rename' | 'statfs' | OfFile;
type OfFile = 'open' | 'read' | 'writeFile' | 'fdatasync' | 'fsync' | 'close';

interface Reply {
  readonly values?: readonly unknown[];
  readonly error?: { readonly message: string } | null;
}

const undead = new Set<ChildProcess>();

/** The file operations of one task, one at a time. Call `end` when it is done. */
export class MountProcess {
  readonly #path: string;
  readonly #isStopping: () => boolean;
  /** Resolves with undefined where no process can be started, as in a single executable. */
  #child: Promise<ChildProcess | undefined> | undefined;
  #failure: Error | undefined;

  /** @param path for messages */
  constructor(path: string, isStopping: () => boolean = () => false) {
    this.#path = path;
    this.#isStopping = isStopping;
  }

  /** True once a call has taken too long. All further ones fail. */
  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  /**
   * Calls a function of `node:fs`, and resolves with the values that its callback gets.
   *
   * @throws ClusterError BACKUP_FAILED; system errors
   */
  async call(name: Name, ...args: readonly unknown[]): Promise<readonly unknown[]> {
    if (undead.size >= UNDEAD_MAX) this.#failure ??= this.#failed('does not respond');
    if (this.#failure !== undefined) throw this.#failure;
    const child = await (this.#child ??= startChild());
    const { error, values = [] } = await this.#ask(child, name, args);
    if (error) throw Object.assign(new Error(error.message), error, { message: error.message });
    return values;
  }

  async *read(file: string): AsyncGenerator<Uint8Array> {
    const [fd] = await this.call('open', file, 'r');
    try {
      for (;;) {
        const reply = await this.call('read', fd, Buffer.alloc(READ_BYTES), 0, READ_BYTES, null);
        const [length, bytes] = reply as [number, Uint8Array];
        if (length === 0) return;
        yield bytes.subarray(0, length);
      }
    } finally {
      await this.call('close', fd).catch(() => undefined);
    }
  }

  async end(): Promise<void> {
    const child = await this.#child;
    this.#child = undefined;
    if (child === undefined || !child.kill('SIGKILL')) return;
    const exited = new Promise((onExit) => child.once('exit', onExit));
    // A container may have no init process that collects orphans.
    if (!this.hasFailed) return void (await exited);
    undead.add(child);
    void exited.then(() => undead.delete(child));
    child.unref();
    if (child.connected) child.disconnect();
  }

  #ask(child: ChildProcess | undefined, name: Name, args: readonly unknown[]): Promise<Reply> {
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
        const onDone = (error: Error | null, ...values: unknown[]) => end({ error, values });
        return void Reflect.apply(fs[name], fs, [...args, onDone]);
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

/**
 * Resolves when the file system of `file` has answered, even with an error. Call it before a running
 * node touches a path of the user's.
 *
 * @throws ClusterError BACKUP_FAILED
 */
export async function untilMountResponds(file: string, signal?: AbortSignal): Promise<void> {
  const mount = new MountProcess(file, () => signal?.aborted === true);
  try {
    // No cache answers `statfs`. A directory that does not exist yet is on the mount of its parent.
    for (let path = resolve(file); path !== dirname(path); path = dirname(path)) {
      try {
        return void (await mount.call('statfs', path));
      } catch (error) {
        if (mount.hasFailed) throw error;
      }
    }
  } finally {
    await mount.end();
  }
}
