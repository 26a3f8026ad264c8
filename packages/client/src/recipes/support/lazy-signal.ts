/**
 * An AbortController that makes its signal, and the reason, only for somebody who asks. Each of
 * the two takes more processor time than a request to a server.
 */
export class LazySignal {
  #controller: AbortController | undefined;
  #makeReason: (() => unknown) | undefined;

  get isAborted(): boolean {
    return this.#makeReason !== undefined;
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.#makeReason !== undefined) this.#controller.abort(this.#makeReason());
    }
    return this.#controller.signal;
  }

  /** The first reason counts. */
  abort(makeReason: () => unknown): void {
    if (this.isAborted) return;
    this.#makeReason = makeReason;
    this.#controller?.abort(makeReason());
  }
}
