import { DETECTOR_LIMITS } from './limits.ts';

/** How long a node must have been cut off from its peers' messages before it reports that. */
export function deafMsMinOf({ silenceMsMin }: { readonly silenceMsMin: number }): number {
  return silenceMsMin * DETECTOR_LIMITS.deafShare;
}

/**
 * Whether this node hears too few peers to lead. They may still hear it, so it has to report this.
 * The report is urgent: TCP stops sending when its acknowledgements have been missing for about
 * 200 ms. The peers judge it (see SilenceDetector), so a needless report costs only a message.
 */
export class Deafness {
  readonly #msMin: number;
  #ms = 0;
  #reports = 0;

  constructor(bounds: { readonly silenceMsMin: number }) {
    this.#msMin = deafMsMinOf(bounds);
  }

  /** The value for `Vitals.deafMs`, as of the last update; 0 while this node hears. */
  get ms(): number {
    return this.#ms;
  }

  /** Identifies the present period of uninterrupted hearing; undefined while this node is deaf. */
  get hearingPeriod(): number | undefined {
    return this.#ms === 0 ? this.#reports : undefined;
  }

  /**
   * @param unheardMs running time since enough peers were last heard
   * @returns true if the deafness began or ended, in which case the caller sends vitals at once
   */
  update(unheardMs: number): boolean {
    const wasDeaf = this.#ms > 0;
    const isDeaf = unheardMs >= this.#msMin;
    this.#ms = isDeaf ? Math.floor(unheardMs) : 0;
    if (isDeaf && !wasDeaf) this.#reports += 1;
    return isDeaf !== wasDeaf;
  }
}
