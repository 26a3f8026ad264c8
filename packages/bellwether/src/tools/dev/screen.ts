/** The output of `bellwether dev`. */
export interface Screen {
  /** Prints a permanent line. */
  line(text: string): void;
  /** Updates the table. */
  table(rows: readonly string[]): void;
  /** Draws the table a last time, and leaves it on the screen. */
  close(): void;
}

/** The parts of standard output that are used. */
export interface Terminal {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

const REDRAW_INTERVAL_MS = 100;
const COLUMNS_DEFAULT = 80;

/** A terminal gets a table that changes in place; anything else gets lines only. */
export function screenFor(terminal: Terminal): Screen {
  return terminal.isTTY === true ? new LiveScreen(terminal) : plainScreen(terminal);
}

function plainScreen(terminal: Terminal): Screen {
  return {
    line: (text) => terminal.write(`${text}\n`),
    table: () => undefined,
    close: () => undefined,
  };
}

/** Keeps the table below all lines. */
class LiveScreen implements Screen {
  readonly #terminal: Terminal;
  #rows: readonly string[] = [];
  /** The number of terminal lines that the table occupies. */
  #drawn = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
  }

  line(text: string): void {
    this.#erase();
    this.#terminal.write(`${text}\n`);
    this.#draw();
  }

  table(rows: readonly string[]): void {
    this.#rows = rows;
    this.#timer ??= setTimeout(() => this.#redraw(), REDRAW_INTERVAL_MS);
  }

  close(): void {
    this.#redraw();
    this.#drawn = 0;
    this.#rows = [];
  }

  #redraw(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#erase();
    this.#draw();
  }

  #erase(): void {
    if (this.#drawn > 0) this.#terminal.write(`\u001b[${this.#drawn}A\u001b[J`);
    this.#drawn = 0;
  }

  #draw(): void {
    // A wrapped row would break the next erase. Some terminals report no width, or 0.
    const width = (this.#terminal.columns || COLUMNS_DEFAULT) - 1;
    for (const row of this.#rows) this.#terminal.write(`${row.slice(0, width)}\n`);
    this.#drawn = this.#rows.length;
  }
}
