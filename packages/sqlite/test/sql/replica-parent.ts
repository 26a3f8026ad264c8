import { type ChildProcess, fork } from 'node:child_process';
import { serialize } from 'node:v8';
import { once } from 'node:events';
import { expect, onTestFinished } from 'vitest';
import type { Outcome } from '../../src/sql/writer.ts';

/** Other Node.js binaries give the replicas other drivers and versions of SQLite. */
const RUNTIMES = process.env['BELLWETHER_SQL_RUNTIMES']?.split(',') ?? [];

interface Message {
  readonly id?: number;
  readonly outcome: Outcome;
  readonly event?: string;
  readonly divergence?: unknown;
}

/** Runs replica-process.mjs. */
export class ReplicaProcess {
  readonly events: string[] = [];
  readonly divergences: unknown[] = [];
  readonly #options: { readonly id: number };
  readonly #waiting = new Map<number, (outcome: Outcome) => void>();
  #child!: ChildProcess;
  #calls = 0;

  constructor(options: { readonly id: number }) {
    this.#options = options;
    onTestFinished(() => this.kill());
  }

  get pid(): number {
    return this.#child.pid!;
  }

  async start(environment: NodeJS.ProcessEnv = {}): Promise<void> {
    const script = new URL('replica-process.mjs', import.meta.url);
    this.#child = fork(script, [serialize(this.#options).toString('base64')], {
      execPath: RUNTIMES[this.#options.id - 1] ?? process.execPath,
      env: { ...process.env, ...environment },
      execArgv: ['--no-warnings'],
      serialization: 'advanced',
    });
    this.#child.on('message', ({ id, outcome, event, divergence }: Message) => {
      if (id !== undefined) this.#waiting.get(id)!(outcome);
      else if (event !== undefined) this.events.push(event);
      else this.divergences.push(divergence);
    });
    this.#child.on('exit', (code) => {
      const error = new Error(`replica ${this.#options.id} exited with ${code}`);
      for (const resolve of this.#waiting.values()) resolve({ ok: false, error });
    });
    const started = await new Promise<Outcome>((resolve) => this.#waiting.set(0, resolve));
    expect(started).toEqual({ ok: true });
  }

  async kill(): Promise<void> {
    if (this.#child.kill('SIGKILL')) await once(this.#child, 'exit');
  }

  call(call: string, argument?: unknown): Promise<Outcome> {
    this.#child.send({ id: ++this.#calls, call, argument });
    return new Promise((resolve) => this.#waiting.set(this.#calls, resolve));
  }

  async value<T>(call: string, argument?: unknown): Promise<T> {
    const outcome = await this.call(call, argument);
    if (!outcome.ok) throw outcome.error;
    return outcome.value as T;
  }
}
