/** An invocation and, if there was one, its response. */
export interface Operation<I, O> {
  readonly input: I;
  /**
   * Undefined if indeterminate: it may have happened at any time after its invocation, or never.
   */
  readonly output: O | undefined;
  readonly invokedMs: number;
  /** The response time; meaningless without a response. */
  readonly endedMs: number;
  /**
   * Indeterminate operations with the same label are interchangeable, so only the earliest is
   * tried. Without this, many unanswered writes make the search exponential.
   */
  readonly label?: string | undefined;
  /**
   * True if it applies in fewer states than other operations with the same effect. It is then
   * preferred, because the others remain usable later.
   */
  readonly isNarrow?: boolean | undefined;
}

/** The sequential specification of an object. */
export interface Model<S, I, O> {
  readonly initial: S;
  /**
   * Returns the next state, or undefined if `input` cannot yield `output` in `state`. For an
   * unknown output, returns the state if the operation takes effect now.
   */
  step(state: S, input: I, output: O | undefined): S | undefined;
  /** Returns equal keys for equal states. */
  keyOf(state: S): string;
}

export type Verdict<I, O> =
  | { readonly verdict: 'linearizable' }
  /** The longest valid order found, and the operations that cannot follow it. */
  | {
      readonly verdict: 'notLinearizable';
      readonly longest: readonly Operation<I, O>[];
      readonly stuck: readonly Operation<I, O>[];
    }
  /** The search exceeded its step limit. */
  | { readonly verdict: 'undecided' };
