/**
 * Why a path must be looked at, from the weakest reason to the strongest.
 *
 * - scan: events may have been lost. An unchanged inode and time settle it.
 * - wal: its WAL has had events, or the database itself, which `WalDatabase` has judged.
 * - doubt: a comparison has found a difference.
 */
const REASONS = ['scan', 'wal', 'doubt', 'change', 'rename'] as const;

export type Reason = (typeof REASONS)[number];

/** The paths that may differ from the draft. */
export class Changes {
  #reasons = new Map<string, Reason>();

  get size(): number {
    return this.#reasons.size;
  }

  get first(): string | undefined {
    return this.#reasons.keys().next().value;
  }

  get(path: string): Reason | undefined {
    return this.#reasons.get(path);
  }

  add(path: string, reason: Reason): void {
    const old = this.#reasons.get(path);
    if (old === undefined || REASONS.indexOf(reason) > REASONS.indexOf(old))
      this.#reasons.set(path, reason);
  }

  take(): ReadonlyMap<string, Reason> {
    const taken = this.#reasons;
    this.#reasons = new Map();
    return taken;
  }
}
