import { setTimeout as delay } from 'node:timers/promises';
import type { AnyGroup } from '@bellwether/cluster/internal';
import type { Obstacle } from '../decisions/standing.ts';
import { DATA_LIMITS } from '../limits.ts';
import type { Replica } from '../shared-state.ts';

export const LAGGING: Obstacle = {
  name: 'dataCopying',
  what: 'lags behind the changes of the data',
  advice: 'wait for it before you stop another replica; if it lasts, check its link and its disk',
};

/**
 * A standby's lag: the time that it needs to apply what was committed when it asked. A log index
 * would not do, because on a slow link the news of a commit waits behind the data.
 */
export class Lag {
  isLagging = false;
  /** The tenure whose holder has asked for a successor, if this replica has been current since. */
  currentAt = 0;
  readonly #group: Pick<AnyGroup, 'readBarrier'>;
  readonly #onChange: () => void;
  #isMeasuring = false;
  #measuredMs = -Infinity;
  #lookedMs = performance.now();
  /** Of the present measurement. An outage or a pause of this process is no lag. */
  #waitedMs = 0;

  constructor(group: Pick<AnyGroup, 'readBarrier'>, onChange: () => void) {
    this.#group = group;
    this.#onChange = onChange;
  }

  /** Call it on a standby, at least at the interval `lookMs`. */
  look(holder: Replica | undefined, { hasNoMajority }: { readonly hasNoMajority: boolean }): void {
    const { lookMs, laggingMs, lagPollMs } = DATA_LIMITS;
    const nowMs = performance.now();
    if (this.#isMeasuring && !hasNoMajority)
      this.#waitedMs += Math.min(nowMs - this.#lookedMs, 5 * lookMs);
    this.#lookedMs = nowMs;
    this.isLagging ||= this.#waitedMs >= laggingMs;
    const asking = holder !== undefined && isHandingOver(holder) ? holder.tenure : undefined;
    if (holder !== undefined && asking === undefined) this.currentAt = 0;
    const isAsked = asking !== undefined && asking !== this.currentAt;
    if (!this.#isMeasuring && (isAsked || nowMs - this.#measuredMs >= lagPollMs))
      void this.#measure(asking);
  }

  /** Resolves when this replica has applied all that was committed before the call. */
  async untilCurrent(signal?: AbortSignal): Promise<void> {
    const isDone = () =>
      this.#group.readBarrier({ signal, timeoutMs: Infinity }).then(
        () => true,
        () => false,
      );
    while (!(await isDone())) await delay(DATA_LIMITS.lookMs, undefined, { signal, ref: false });
  }

  async #measure(asking: number | undefined): Promise<void> {
    const startMs = performance.now();
    this.#isMeasuring = true;
    await this.untilCurrent();
    this.#measuredMs = performance.now();
    const isCurrent = this.#measuredMs - startMs < DATA_LIMITS.currentMs;
    if (isCurrent) this.isLagging = false;
    if (asking !== undefined) this.currentAt = isCurrent ? asking : 0;
    [this.#isMeasuring, this.#waitedMs] = [false, 0];
    this.#onChange();
  }
}

const isHandingOver = ({ stage, awaitsSuccessor, isSettling }: Replica): boolean =>
  awaitsSuccessor === true || isSettling || stage === 'draining' || stage === 'stopping';
