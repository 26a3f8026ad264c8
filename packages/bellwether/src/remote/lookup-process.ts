/*
 * Node.js runs at most two lookups of the system resolver at a time, cannot cancel them, and waits
 * for them on exit. A command therefore leaves them to a child process, which it can kill.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { lookUpHere, useSystemLookup } from '@bellwether/basics';

/** libuv gives lookups half of its threads. */
const THREADS = 64;

/** The program is a string, so that it needs no file in the published bundle. */
const PROGRAM = `
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
process.on('message', ({ id, host }) => {
  require('node:dns/promises').lookup(host, { all: true }).then(
    (found) => process.send({ id, addresses: found.map((it) => it.address) }),
    (error) => process.send({ id, error: { ...error, message: error.message } }),
  );
});
process.send({});`;

/** The first reply has no id, and says that the process has started. */
interface Reply {
  readonly id?: number;
  readonly addresses?: readonly string[];
  readonly error?: { readonly message: string };
}

class LookupProcess {
  readonly started: Promise<unknown>;
  readonly #ended: Promise<void>;
  readonly #child: ChildProcess;
  /** The callbacks receive undefined if the process has ended. */
  readonly #waiting = new Map<number | undefined, (reply: Reply | undefined) => void>();
  #nextId = 0;
  #state: 'running' | 'failed' | 'closed' = 'running';

  constructor() {
    // With extra certificates, Node.js parses all of its built-in ones at every start.
    const env = {
      ...process.env,
      UV_THREADPOOL_SIZE: `${THREADS}`,
      NODE_EXTRA_CA_CERTS: undefined,
    };
    this.#child = spawn(process.execPath, ['--input-type=commonjs', '--eval', PROGRAM], {
      env,
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      windowsHide: true,
    });
    this.started = new Promise((resolve) => this.#waiting.set(undefined, resolve));
    this.#child.on('message', (reply: Reply) => {
      this.#waiting.get(reply.id)?.(reply);
      this.#waiting.delete(reply.id);
    });
    const onEnded = (): void => this.#onEnded();
    this.#ended = once(this.#child, 'exit').then(onEnded, onEnded);
  }

  async lookUp(host: string): Promise<readonly string[]> {
    await this.started;
    const reply = this.#state === 'failed' ? undefined : await this.#ask(host);
    if (reply === undefined) return await lookUpHere(host);
    if (reply.error === undefined) return reply.addresses ?? [];
    throw Object.assign(new Error(reply.error.message), reply.error);
  }

  /** Awaits the exit, because a container may have no init process that collects orphans. */
  async close(): Promise<void> {
    this.#state = 'closed';
    this.#child.kill('SIGKILL');
    await this.#ended;
  }

  #ask(host: string): Promise<Reply | undefined> {
    const id = this.#nextId++;
    return new Promise((resolve) => {
      this.#waiting.set(id, resolve);
      // If this fails, the process has ended.
      this.#child.send({ id, host }, () => undefined);
    });
  }

  #onEnded(): void {
    if (this.#state === 'closed') return;
    this.#state = 'failed';
    for (const resolve of this.#waiting.values()) resolve(undefined);
  }
}

let isWanted = false;
let running: LookupProcess | undefined;

/** Undefined if the host needs no name server, or if this process may not start another. */
function processFor(host: string): LookupProcess | undefined {
  if (!isWanted || host === 'localhost' || isIP(host) !== 0) return undefined;
  try {
    return (running ??= new LookupProcess());
  } catch {
    return undefined;
  }
}

/** Runs a command. The child process starts at its first lookup, and ends with it. */
export async function withLookupProcess<T>(command: () => Promise<T>): Promise<T> {
  isWanted = true;
  useSystemLookup((host) => processFor(host)?.lookUp(host) ?? lookUpHere(host));
  try {
    return await command();
  } finally {
    await running?.close();
  }
}

/** For a caller that limits the time of its lookups, which the start of the process would use up. */
export async function prepareLookups(hosts: readonly string[]): Promise<void> {
  await hosts.map(processFor).find(Boolean)?.started;
}
