import { realTime } from '@bellwether/basics';

/** The number of suppressed lines: identical ones, or others of the same kind. */
export type Repeats = { readonly repeated: number } | { readonly others: number };

/** Writes a line, with the number of suppressed repeats if there were any. */
export type WriteLine = (repeats?: Repeats) => void;

interface Counted {
  count: number;
  write: WriteLine;
}

interface Kind {
  readonly lines: Map<string, Counted>;
  readonly others: Counted;
  windowMs: number;
  timer: NodeJS.Timeout;
}

/** Repeats are summarized after this window, which doubles for as long as they continue. */
const WINDOW_MS_MIN = 10_000;
const WINDOW_MS_MAX = 600_000;
/** The number of distinct lines of one kind that are written per window. */
export const LINES_MAX = 20;
export const KINDS_MAX = 200;

/**
 * Suppresses floods of log lines. A line is written the first time and counted after that. Beyond
 * LINES_MAX distinct lines of one kind, the rest are only counted.
 */
export class RepeatedLines {
  readonly #kinds = new Map<string, Kind>();
  #steps = 0;

  /**
   * @param kind groups the lines that are limited together in a flood
   * @param key equal for repeats; undefined for a line that is unique
   */
  take(kind: string, key: string | undefined, write: WriteLine): void {
    const { lines, others } = this.#kinds.get(kind) ?? this.#begin(kind);
    const ownKey = key ?? `step ${(this.#steps += 1)}`;
    const known = lines.get(ownKey) ?? (lines.size < LINES_MAX ? undefined : others);
    if (known !== undefined) {
      known.count += 1;
      known.write = write;
      return;
    }
    lines.set(ownKey, { count: 0, write });
    write();
  }

  /** Forgets a line whose condition has ended. */
  end(kind: string, key: string): void {
    this.#kinds.get(kind)?.lines.delete(key);
  }

  /** Writes all pending counts and resets. */
  flush(): void {
    for (const kind of this.#kinds.values()) {
      realTime.clearTimeout(kind.timer);
      writeCounts(kind);
    }
    this.#kinds.clear();
  }

  #begin(name: string): Kind {
    if (this.#kinds.size >= KINDS_MAX) this.flush();
    const kind: Kind = {
      lines: new Map(),
      others: { count: 0, write: () => undefined },
      windowMs: WINDOW_MS_MIN,
      timer: this.#endLater(name, WINDOW_MS_MIN),
    };
    this.#kinds.set(name, kind);
    return kind;
  }

  #endLater(name: string, windowMs: number): NodeJS.Timeout {
    return realTime.setTimeout(() => this.#onWindowEnd(name), windowMs).unref();
  }

  #onWindowEnd(name: string): void {
    const kind = this.#kinds.get(name);
    if (kind === undefined) return;
    if (!writeCounts(kind)) return void this.#kinds.delete(name);
    kind.windowMs = Math.min(kind.windowMs * 2, WINDOW_MS_MAX);
    kind.timer = this.#endLater(name, kind.windowMs);
  }
}

/** Writes the counts, and forgets lines that did not repeat. @returns whether any were written */
function writeCounts({ lines, others }: Kind): boolean {
  for (const [key, line] of lines) {
    const { count: repeated } = line;
    line.count = 0;
    if (repeated > 0) line.write({ repeated });
    else lines.delete(key);
  }
  const { count } = others;
  others.count = 0;
  if (count > 0) others.write({ others: count });
  return count > 0 || lines.size > 0;
}
