import { realTime } from '@bellwether/basics';
import { pause } from '@bellwether/client/internal';
import type { AppContext } from './context.ts';
import { announceWork } from './joint-drain.ts';
import { EXIT_MS } from './limits.ts';
import type { AppMembers } from './members.ts';

export interface WindDownParts {
  readonly members: Pick<AppMembers, 'size' | 'on'>;
  /** The number of replicas that a majority needs. */
  readonly stayingMin: () => number;
  /** True while a queue item or a cron run is in progress, or its end is not recorded. */
  readonly isBusy: () => boolean;
  /** A replica that closes waits no longer than this. */
  readonly waitMsMax: number;
}

/**
 * Notices that a replica which closes is about to take the majority with it. That replica leaves
 * the members first, and keeps its vote until this one has recorded the ends of its jobs, which
 * would otherwise run again. Meanwhile no job starts here.
 */
export class WindDown {
  #isTooFew = (): boolean => false;
  #isFinishing = false;
  #endMs = 0;

  /** True while no queue item and no cron run may start. */
  get isActive(): boolean {
    return (this.#isFinishing || realTime.nowMs() < this.#endMs) && this.#isTooFew();
  }

  watch(context: AppContext, parts: WindDownParts): void {
    const { members, stayingMin } = parts;
    this.#isTooFew = () => members.size < stayingMin();
    members.on('leave', () => {
      if (this.#isTooFew() && !this.#isFinishing) void this.#finish(context, parts);
    });
  }

  async #finish(context: AppContext, { isBusy, waitMsMax }: WindDownParts): Promise<void> {
    const { client, replica } = context;
    const deadlineMs = realTime.nowMs() + waitMsMax;
    const mustWait = (): boolean =>
      isBusy() && this.#isTooFew() && client.state !== 'closed' && realTime.nowMs() < deadlineMs;
    this.#isFinishing = true;
    if (mustWait()) {
      const { withdraw } = await announceWork(context, `${replica.id}-staying`);
      while (mustWait()) await pause(client);
      await withdraw();
    }
    this.#endMs = realTime.nowMs() + EXIT_MS;
    this.#isFinishing = false;
  }
}
