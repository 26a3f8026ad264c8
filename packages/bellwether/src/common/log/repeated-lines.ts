import { realTime } from '@bellwether/basics';

/** How often something was said since it was last written: the very same, or others like it. */
export type Repeats = { readonly repeated: number } | { readonly others: number };

/** Writes a line; of one that repeats, with the count of those that were held back. */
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

/** After this what repeats is told again, with its count; each time in a row twice as late. */
const WINDOW_MS_MIN = 10_000;
const WINDOW_MS_MAX = 600_000;
/** Different lines of one kind that are written within one window. */
export const LINES_MAX = 20;
export const KINDS_MAX = 200;

/**
 * Keeps a log readable while something happens again and again, however often: a line is written at
 * once, and counted from then on. Of many different lines of one kind some are written, and the
 * others are counted.
 */
export class RepeatedLines {
  readonly #kinds = new Map<string, Kind>();
  #steps = 0;

  /**
   * @param kind groups the lines that are limited together in a flood
   * @param key the same for lines that tell the same; undefined for one that is like no other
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

  /** What such lines told is over. */
  end(kind: string, key: string): void {
    this.#kinds.get(kind)?.lines.delete(key);
  }

  /** Writes all that is counted, and begins anew. */
  flush(): void {
    for (const kind of this.#kinds.values()) {
      realTime.clearTimeout(kind.timer);
      tell(kind);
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
    if (!tell(kind)) return void this.#kinds.delete(name);
    kind.windowMs = Math.min(kind.windowMs * 2, WINDOW_MS_MAX);
    kind.timer = this.#endLater(name, kind.windowMs);
  }
}

/** @returns whether there was anything to tell; what did not repeat is forgotten */
function tell({ lines, others }: Kind): boolean {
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
