import { onceAborted } from '@bellwether/basics';

interface Line {
  running: number;
  /** Oldest first. */
  readonly waiting: Set<() => void>;
}

/** Limits the dials to each destination, so that one that is down delays no dial to another. */
export class DialTurns {
  readonly #lines = new Map<string, Line>();
  readonly #runningMax: number;

  constructor(runningMax: number) {
    this.#runningMax = runningMax;
  }

  /** Runs `dial` in its turn. Resolves with undefined if the signal aborts before that. */
  async run<T>(to: string, signal: AbortSignal, dial: () => Promise<T>): Promise<T | undefined> {
    if (signal.aborted) return undefined;
    const line = this.#lines.get(to) ?? { running: 0, waiting: new Set() };
    this.#lines.set(to, line);
    if (line.running < this.#runningMax) line.running += 1;
    else if (!(await turnIn(line, signal))) return undefined;
    try {
      return await dial();
    } finally {
      const [next] = line.waiting;
      if (next !== undefined) next();
      else if ((line.running -= 1) === 0) this.#lines.delete(to);
    }
  }
}

/** Resolves with true when a dial that has ended passes its turn on. */
function turnIn({ waiting }: Line, signal: AbortSignal): Promise<boolean> {
  return new Promise((resolve) => {
    const end = (hasTurn: boolean): void => {
      waiting.delete(onTurn);
      stopListening();
      resolve(hasTurn);
    };
    const onTurn = (): void => end(true);
    const stopListening = onceAborted(signal, () => end(false));
    waiting.add(onTurn);
  });
}
