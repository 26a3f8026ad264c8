/** Receives the progress of a long operation. */
export interface Progress {
  /** Starts a new phase that processes `bytes` bytes; 0 if that is unknown. */
  begin(what: string, bytes: number): void;
  add(bytes: number): void;
}

const SHOWN_EVERY_MS = 200;
const MEBIBYTE = 2 ** 20;

/**
 * Shows progress on standard error: one updating line on a terminal, else a line every few seconds.
 */
export class ProgressLine implements Progress {
  readonly #out: NodeJS.WriteStream;
  #what = '';
  #bytes = 0;
  #total = 0;
  #shownMs = performance.now();
  #isShown = false;

  constructor(out: NodeJS.WriteStream = process.stderr) {
    this.#out = out;
  }

  begin(what: string, bytes: number): void {
    this.#what = what;
    this.#bytes = 0;
    this.#total = bytes;
  }

  add(bytes: number): void {
    this.#bytes += bytes;
    const nowMs = performance.now();
    if (nowMs - this.#shownMs < (this.#out.isTTY ? 1 : 10) * SHOWN_EVERY_MS) return;
    this.#shownMs = nowMs;
    this.#show();
  }

  /** Clears the line for the next output. */
  end(): void {
    if (this.#isShown && this.#out.isTTY) this.#out.write('\r\u001B[K');
    this.#isShown = false;
  }

  #show(): void {
    const percent = Math.min(100, Math.floor((100 * this.#bytes) / Math.max(1, this.#total)));
    const size = Math.ceil((this.#total || this.#bytes) / MEBIBYTE).toLocaleString('en-US');
    const text = `${this.#what}: ${this.#total === 0 ? '' : `${percent} % of `}${size} MiB`;
    this.#out.write(this.#out.isTTY ? `\r${text}\u001B[K` : `${text}\n`);
    this.#isShown = true;
  }
}
