const TEXTS_KEPT = 64;

/**
 * The messages already logged. A node that cannot connect keeps retrying, and each reason is logged
 * once. One name may have several, because many nodes can share an address.
 */
export class LoggedOnce {
  /** Each text, with the peer or caller that it is about. */
  readonly #texts = new Map<string, string>();

  /** Returns true the first time that it sees a text. */
  isNew(name: string, text: string): boolean {
    if (this.#texts.has(text)) return false;
    if (this.#texts.size >= TEXTS_KEPT) this.#texts.clear();
    this.#texts.set(text, name);
    return true;
  }

  clear(): void {
    this.#texts.clear();
  }

  /** Forgets a peer's messages once it has connected. */
  forget(name: string): void {
    for (const [text, whose] of this.#texts) if (whose === name) this.#texts.delete(text);
  }
}
