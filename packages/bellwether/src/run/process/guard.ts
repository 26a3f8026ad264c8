/*
 * A second process, which acts when the supervisor cannot. It kills the program as soon as the
 * supervisor has ended, and keeps the program frozen from the end of the lease.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { stopThreadText } from '@bellwether/folder';
import { PROCESS_LIMITS } from '../limits.ts';
import { processTable } from './process-table.ts';
import { processTree, type TreeMarks } from './process-tree.ts';
import { type TreeControl, treeControl } from './tree-control.ts';

/** Its name in `ps`, which neither `killall node` nor `pkill -f bellwether` matches. */
const TITLE = 'lease-guard';
/** A guard that ends sooner than this after its start has failed, and was not killed. */
const HEALTHY_MS = 1_000;
const FAILURES_MAX = 3;

export interface Order extends TreeMarks {
  /** On `monotonicMs`; absent for a program that runs alone. */
  readonly deadlineMs?: number | undefined;
  /** Otherwise the program is killed at the deadline. */
  readonly mayContinue: boolean;
}

/** The same clock in all processes of a machine, so a message that is delayed extends nothing. */
export const monotonicMs = (): number => Number(process.hrtime.bigint()) / 1e6;

/** The guard's program. It runs as text, so it needs no file that a deploy could remove. */
function guard(control: TreeControl, nowMs: () => number, limits: typeof PROCESS_LIMITS): void {
  let order: Order | undefined;
  let orderedMs = 0;
  let rest = '';
  let timer: NodeJS.Timeout | undefined;
  let frozenMs: number | undefined;
  let mustKill = false;
  // After a pause of the machine, a newer deadline may be waiting in the pipe.
  const again = (delayMs: number) => (timer = setTimeout(() => setImmediate(check), delayMs));
  const check = (): void => {
    clearTimeout(timer);
    if (order === undefined) return;
    const leftMs = mustKill ? 0 : (order.deadlineMs ?? Infinity) - nowMs();
    if (leftMs > 0) {
      if (frozenMs !== undefined) control.resume('own');
      frozenMs = undefined;
      return void (leftMs < Infinity && again(leftMs));
    }
    frozenMs ??= nowMs();
    const isAbandoned = nowMs() - Math.max(frozenMs, orderedMs) > limits.abandonedMs;
    mustKill ||= !order.mayContinue || isAbandoned || !control.stop(order, limits.freezeMs);
    if (!mustKill || control.kill(order).length > 0) again(mustKill ? 10 : limits.frozenPollMs);
  };
  const onData = (text: string): void => {
    const lines = (rest + text).split('\n');
    rest = lines.pop()!;
    if (lines.length > 0) order = JSON.parse(lines.at(-1)!) as Order;
    orderedMs = nowMs();
    setImmediate(check);
  };
  const onClose = (): void => {
    mustKill = true;
    check();
  };
  // A service manager sends its signals to all processes of a service.
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'])
    process.on(signal, () => undefined);
  process.stdin.setEncoding('latin1').on('data', onData).on('close', onClose).on('error', onClose);
}

const PROGRAM = `
  const table = (${String(processTable)})(require('fs'));
  const control = (${String(treeControl)})(table, (${String(processTree)})(table), ${stopThreadText()});
  (${String(guard)})(control, ${String(monotonicMs)}, ${JSON.stringify(PROCESS_LIMITS)});`;

/** The supervisor's end. It replaces a guard that was killed. */
export class Guard {
  readonly #onFailed: (reason: string) => void;
  #order: Order;
  #child: ChildProcess | undefined;
  #failures = 0;

  /** @param onFailed called if no guard can be kept running */
  constructor(order: Order, onFailed: (reason: string) => void) {
    this.#order = order;
    this.#onFailed = onFailed;
    this.#start();
  }

  update(order: Order): void {
    this.#order = order;
    const input = this.#child?.stdin;
    // A frozen guard gets no backlog.
    if (input && input.writableLength === 0) input.write(`${JSON.stringify(order)}\n`);
  }

  /** Call this only when no process of the program is left, or another guard has taken over. */
  dismiss(): void {
    const child = this.#child;
    this.#child = undefined;
    child?.kill('SIGKILL');
  }

  #start(): void {
    const startedMs = monotonicMs();
    const flags = ['--jitless', '--max-semi-space-size=1', '--v8-pool-size=1'];
    // This path works even if Node.js has been upgraded or removed since the supervisor's start.
    const child = spawn('/proc/self/exe', [...flags, '-e', 'eval(process.env.GUARD)'], {
      argv0: TITLE,
      cwd: '/',
      env: { ...loaderVariables(), GUARD: `process.title = '${TITLE}'; ${PROGRAM}` },
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    const onEnd = (reason: string): void => {
      if (this.#child !== child) return;
      this.#child = undefined;
      this.#failures = monotonicMs() - startedMs < HEALTHY_MS ? this.#failures + 1 : 0;
      if (this.#failures >= FAILURES_MAX) return this.#onFailed(reason);
      try {
        this.#start();
      } catch (error) {
        this.#onFailed((error as Error).message);
      }
    };
    child.once('error', (error) => onEnd(error.message));
    child.once('exit', (code, signal) => onEnd(`it ended with ${signal ?? `code ${code}`}`));
    child.stdin?.on('error', () => undefined);
    this.#child = child;
    this.update(this.#order);
  }
}

/** NODE_OPTIONS, for one, is meant for the program. */
const loaderVariables = (): NodeJS.ProcessEnv =>
  Object.fromEntries(Object.entries(process.env).filter(([name]) => name.startsWith('LD_')));
