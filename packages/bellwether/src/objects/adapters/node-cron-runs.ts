/*
 * Keeps a task of node-cron from crashing one replica with each tick. Each coordinator has an
 * ephemeral znode in `candidates/node-cron`, which its claims name. A claim that is not done, and
 * whose znode is gone, was cut short.
 */
import { PersistentEphemeral } from '@bellwether/client/recipes';
import { ClusterError } from '@bellwether/cluster';
import { encodeName } from '../app-znodes.ts';
import type { JobContext, ReplicaIdentity } from '../context.ts';

/** The part of a claim that names its process. */
export interface Runner {
  readonly replica: ReplicaIdentity;
  /** The name of its ephemeral znode. */
  readonly presence: string;
  readonly startedMs: number;
  readonly isDone?: true;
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
    const { replica, wallMs } = this.#context;
    await (this.#presence ??= this.#announce()).ready;
    return { replica, presence: this.#name, startedMs: wallMs() };
  }

  /** True if this process may claim the tick after the one that `previous` ran. */
  async mayFollow(
    task: string,
    previous: Runner | undefined,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { client, replica, crashGate, wallMs } = this.#context;
    if (previous === undefined || previous.replica.id === replica.id) return true;
    const { startedMs, isDone = false } = previous;
    const ageMs = Math.abs(wallMs() - startedMs);
    if (ageMs >= crashGate.restartTimeoutMs) return true;
    if (crashGate.signs?.heardFrom(previous.replica.id)?.sign !== 'exit') {
      if (isDone) return true;
      // It may have died unnoticed. If it is alive, it claims this tick itself.
      const isPresent = (await client.exists(this.#pathOf(previous.presence), { signal })) !== null;
      if (isPresent) return ageMs > 2 * client.sessionTimeoutMs;
    }
    const isAdmitted = crashGate.admits({ startedMs, noticedMs: startedMs, count: 1 });
    if (isAdmitted) this.#reported.delete(task);
    else this.#report(task, previous);
    return isAdmitted;
  }

  #report(task: string, { replica, startedMs }: Runner): void {
    if (this.#reported.get(task) === startedMs) return;
    this.#reported.set(task, startedMs);
    const source = `node-cron task "${task}"`;
    const message =
      `${source} is held back, because it may have crashed the replica "${replica.name}". Its ` +
      'ticks are skipped until that replica has been replaced: see restartTimeoutMs';
    this.#context.reportError(new ClusterError('HELD_BACK', message), source);
  }

  #announce(): PersistentEphemeral {
    const { client, crashGate } = this.#context;
    const presence = new PersistentEphemeral(client, this.#pathOf(this.#name), '');
    const stopReporting = crashGate.signs?.reportExit();
    this.#context.onClose(() => stopReporting?.());
    return presence;
  }

  #pathOf(presence: string): string {
    return `${this.#context.root}/candidates/node-cron/${encodeName(presence)}`;
  }
}
