/**
 * An AbortController that creates its signal and abort reason only on demand. Each of them costs
 * more CPU time than a request to a server.
 */
export class LazySignal {
  #controller: AbortController | undefined;
  #makeReason: (() => unknown) | undefined;

  get isAborted(): boolean {
    return this.#makeReason !== undefined;
  }

  /** True if it has aborted, and somebody may have seen that. */
  get isNoticed(): boolean {
    return this.#controller?.signal.aborted === true;
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.#makeReason !== undefined) this.#controller.abort(this.#makeReason());
    }
    return this.#controller.signal;
  }

  /** Only the first call has an effect. */
  abort(makeReason: () => unknown): void {
    if (this.isAborted) return;
    this.#makeReason = makeReason;
    this.#controller?.abort(makeReason());
  }
}
