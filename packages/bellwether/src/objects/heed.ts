/**
 * Tells whether a function that has returned may have left its work unfinished. One that never
 * looked at its signal, and was never told by `isHeld`, has run to its end.
 */
export class Heed {
  #signal: AbortSignal | undefined;
  #wasTold = false;

  get mayHaveQuit(): boolean {
    return this.#wasTold || this.#signal?.aborted === true;
  }

  /** Pass the signal through this on its way to the function. */
  signal(signal: AbortSignal): AbortSignal {
    return (this.#signal = signal);
  }

  /** Likewise each answer of `isHeld`. */
  isHeld(isHeld: boolean): boolean {
    this.#wasTold ||= !isHeld;
    return isHeld;
  }
}
