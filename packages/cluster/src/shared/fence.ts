/** The locks and jobs within which a write was made. It may take effect only while they are held. */
export interface Fence {
  /** The error for a write, once one of them has been lost. Each access reads the clock. */
  readonly refusal: Error | undefined;
  /** The time from now in which none of them can pass on. Infinity after their proper end. */
  readonly validForMs: number;
}
