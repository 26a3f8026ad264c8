/*
 * Keeps a task of node-cron from crashing one replica with each tick. Each coordinator has an
 * ephemeral znode in `candidates/node-cron`, which its claims name. A claim that is not done, and
 * whose znode is gone, was cut short.
 */
import { PersistentEphemeral } from '@bellwether/client/recipes';
import { ClusterError } from '@bellwether/cluster';
import { encodeName } from '../app-znodes.ts';
import type { JobContext, ReplicaIdentity } from '../context.ts';
import { judge, reasonOf, type Suspicion } from '../crashes/decision.ts';
import { causeFor, evidenceOf } from '../crashes/exit-notes.ts';

/** The part of a claim that names its process. */
export interface Runner {
  readonly replica: ReplicaIdentity;
  /** The name of its ephemeral znode. */
  readonly presence: string;
  readonly startedMs: number;
  readonly isDone?: true;
  readonly suspicion?: Suspicion | undefined;
}

/** The runs of one coordinator, and its judgement of those of others. */
export class NodeCronRuns {
  readonly #context: JobContext;
  readonly #name: string;
  #presence: PersistentEphemeral | undefined;
  /** The start of the crashed run that was last reported, by task. */
  readonly #reported = new Map<string, number>();

  constructor(context: JobContext) {
    this.#context = context;
    this.#name = context.client.runtime.uuid();
  }

  /** Resolves with the `Runner` for a claim of this process. */
  async runner(): Promise<Runner> {
    const { client, replica, wallMs, crashGate } = this.#context;
    this.#presence ??= new PersistentEphemeral(client, this.#pathOf(this.#name), '');
    await Promise.all([this.#presence.ready, crashGate.prepare()]);
    return { replica, presence: this.#name, startedMs: wallMs() };
  }

  /** What the claim after that of `previous` inherits. Undefined if this process may not make it. */
  async follow(
    task: { readonly name: string; readonly path: string },
    previous: Runner | undefined,
    signal: AbortSignal,
  ): Promise<Pick<Runner, 'suspicion'> | undefined> {
    const { client, replica, crashGate, wallMs } = this.#context;
    if (previous === undefined || previous.replica.id === replica.id) return {};
    const { startedMs, isDone = false } = previous;
    const [presence, note] = await Promise.all([
      client.exists(this.#pathOf(previous.presence), { signal }),
      crashGate.noteFrom(client, previous.replica.id),
    ]);
    const cause = causeFor(task.path, note);
    if (isDone && cause !== 'own') return {};
    // It may have died unnoticed. If it is alive, it claims this tick itself.
    if (presence !== null && note === undefined)
      return Math.abs(wallMs() - startedMs) > 2 * client.paceMs ? {} : undefined;
    const aliveMs = note?.atMs ?? startedMs;
    // Nothing is stored while ticks are skipped, so a clock that was set back would prolong that.
    if (aliveMs - wallMs() >= crashGate.restartTimeoutMs) return {};
    const death = { cause, startedMs, aliveMs, noticedMs: aliveMs };
    const { suspicion, isBlamed } = judge(previous.suspicion, death, crashGate.restartTimeoutMs);
    const wait = isBlamed ? crashGate.whyWait(suspicion!) : undefined;
    if (wait === undefined) return { suspicion };
    const evidence = evidenceOf(previous.replica.name, cause, note, isBlamed);
    this.#report(task.name, startedMs, reasonOf(evidence, suspicion!, wait));
    return undefined;
  }

  #report(task: string, startedMs: number, reason: string): void {
    if (this.#reported.get(task) === startedMs) return;
    this.#reported.set(task, startedMs);
    const source = `node-cron task "${task}"`;
    const message = `${source} is held back and skips its ticks, because ${reason}`;
    this.#context.reportError(new ClusterError('HELD_BACK', message), source);
  }

  #pathOf(presence: string): string {
    return `${this.#context.root}/candidates/node-cron/${encodeName(presence)}`;
  }
}
