/*
 * Searches for an order of the operations, each between its invocation and its response, in which
 * every response is correct. Follows Wing and Gong, "Testing and Verifying Concurrent Objects"
 * (1993), with the memoization of Lowe, "Testing for Linearizability" (2017): each pair of a
 * linearized set and its resulting state is tried only once.
 */
import type { Model, Operation, Verdict } from './model.ts';

/** The search gives up after this many steps. */
const STEPS_MAX = 5_000_000;

interface Node<I, O> {
  /** Undefined for the list head. */
  readonly operation: Operation<I, O> | undefined;
  /** Number of the operation. */
  readonly number: number;
  readonly kind: 'head' | 'call' | 'return';
  previous: Node<I, O> | undefined;
  next: Node<I, O> | undefined;
  /** The return node of a call that has one. */
  answer: Node<I, O> | undefined;
}

interface Choice<S, I, O> {
  readonly call: Node<I, O>;
  readonly stateBefore: S;
  /** True if it left the state unchanged, so that no alternative order needs to be tried. */
  readonly isFree: boolean;
}

/** Decides whether `operations` on one object, which behaves as `model`, are linearizable. */
export function checkLinearizability<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  stepsMax = STEPS_MAX,
): Verdict<I, O> {
  return new Search(model, operations, stepsMax).run();
}

class Search<S, I, O> {
  readonly #model: Model<S, I, O>;
  readonly #operations: readonly Operation<I, O>[];
  readonly #head: Node<I, O>;
  readonly #stepsMax: number;
  readonly #choices: Choice<S, I, O>[] = [];
  readonly #seen = new Set<string>();
  /** One bit for each operation that is linearized. */
  readonly #done: Uint8Array;
  /** Number of linearized operations per label; always the earliest ones. */
  readonly #doneOfLabel = new Map<string, number>();
  readonly #placeInLabel = new Map<number, number>();
  #answersLeft: number;
  #longest: readonly Operation<I, O>[] = [];
  #stuck: readonly Operation<I, O>[] = [];

  constructor(model: Model<S, I, O>, operations: readonly Operation<I, O>[], stepsMax: number) {
    this.#model = model;
    this.#operations = operations.toSorted((a, b) => a.invokedMs - b.invokedMs);
    this.#stepsMax = stepsMax;
    this.#done = new Uint8Array(Math.ceil(operations.length / 8));
    this.#answersLeft = operations.filter(({ output }) => output !== undefined).length;
    this.#countLabels();
    this.#head = listOf(this.#operations);
  }

  run(): Verdict<I, O> {
    let state = this.#model.initial;
    this.#linearizeNoOps(state);
    let node = this.#head.next;
    for (let steps = 0; this.#answersLeft > 0; steps++) {
      if (steps > this.#stepsMax) return { verdict: 'undecided' };
      if (node?.kind === 'call') {
        const after = this.#try(node, state);
        if (after === undefined) {
          node = node.next;
          continue;
        }
        this.#linearize({ call: node, stateBefore: state, isFree: false });
        state = after.state;
        this.#linearizeNoOps(state);
        node = this.#head.next;
        continue;
      }
      this.#noteStuck();
      const choice = this.#takeBack();
      if (choice === undefined) {
        return { verdict: 'notLinearizable', longest: this.#longest, stuck: this.#stuck };
      }
      state = choice.stateBefore;
      node = choice.call.next;
    }
    return { verdict: 'linearizable' };
  }

  /** Linearizes all operations that are valid now and change nothing: reads and rejected writes. */
  #linearizeNoOps(state: S): void {
    const key = this.#model.keyOf(state);
    for (let node = this.#head.next; node?.kind === 'call'; node = node.next) {
      const { input, output } = node.operation as Operation<I, O>;
      if (output === undefined) continue;
      const after = this.#model.step(state, input, output);
      if (after === undefined || this.#model.keyOf(after) !== key) continue;
      this.#flipBit(node.number);
      this.#linearize({ call: node, stateBefore: state, isFree: true });
    }
  }

  #linearize(choice: Choice<S, I, O>): void {
    const { call } = choice;
    this.#choices.push(choice);
    this.#take(call, 1);
    unlink(call);
    if (call.answer !== undefined) unlink(call.answer);
  }

  /** Undoes the last real choice, and the free ones that followed it. */
  #takeBack(): Choice<S, I, O> | undefined {
    for (;;) {
      const choice = this.#choices.pop();
      if (choice === undefined) return undefined;
      const { call } = choice;
      if (call.answer !== undefined) relink(call.answer);
      relink(call);
      this.#flipBit(call.number);
      this.#take(call, -1);
      if (!choice.isFree) return choice;
    }
  }

  /** Tries to linearize the call next. Fails if that is invalid or has been tried before. */
  #try(call: Node<I, O>, state: S): { readonly state: S } | undefined {
    const operation = call.operation as Operation<I, O>;
    if (!this.#isFirstOfLabel(call)) return undefined;
    const after = this.#model.step(state, operation.input, operation.output);
    if (after === undefined || this.#isDominated(operation, state, after)) return undefined;
    this.#flipBit(call.number);
    const key = `${Buffer.from(this.#done).toString('latin1')}|${this.#model.keyOf(after)}`;
    if (this.#seen.has(key)) {
      this.#flipBit(call.number);
      return undefined;
    }
    this.#seen.add(key);
    return { state: after };
  }

  #take({ operation, answer }: Node<I, O>, count: 1 | -1): void {
    if (answer !== undefined) this.#answersLeft -= count;
    const label = operation?.label;
    if (label === undefined) return;
    this.#doneOfLabel.set(label, (this.#doneOfLabel.get(label) ?? 0) + count);
  }

  /** Returns true if a narrower indeterminate operation has the same effect now. */
  #isDominated({ label, isNarrow }: Operation<I, O>, state: S, after: S): boolean {
    if (label === undefined || isNarrow === true) return false;
    const key = this.#model.keyOf(after);
    for (let node = this.#head.next; node?.kind === 'call'; node = node.next) {
      const other = node.operation as Operation<I, O>;
      if (other.isNarrow !== true || !this.#isFirstOfLabel(node)) continue;
      const afterOther = this.#model.step(state, other.input, other.output);
      if (afterOther !== undefined && this.#model.keyOf(afterOther) === key) return true;
    }
    return false;
  }

  #isFirstOfLabel({ operation, number }: Node<I, O>): boolean {
    const label = operation?.label;
    if (label === undefined) return true;
    return this.#placeInLabel.get(number) === (this.#doneOfLabel.get(label) ?? 0);
  }

  #countLabels(): void {
    const counts = new Map<string, number>();
    this.#operations.forEach(({ label }, number) => {
      if (label === undefined) return;
      const place = counts.get(label) ?? 0;
      this.#placeInLabel.set(number, place);
      counts.set(label, place + 1);
    });
  }

  #flipBit(number: number): void {
    this.#done[number >>> 3] = (this.#done[number >>> 3] as number) ^ (1 << (number & 7));
  }

  #noteStuck(): void {
    if (this.#choices.length < this.#longest.length) return;
    this.#longest = this.#choices.map(({ call }) => call.operation as Operation<I, O>);
    const stuck: Operation<I, O>[] = [];
    for (let node = this.#head.next; node?.kind === 'call'; node = node.next) {
      stuck.push(node.operation as Operation<I, O>);
    }
    this.#stuck = stuck;
  }
}

/** Links calls and returns in time order. On a tie calls come first, so the operations overlap. */
function listOf<I, O>(operations: readonly Operation<I, O>[]): Node<I, O> {
  const links = { previous: undefined, next: undefined, answer: undefined };
  const nodes = operations.flatMap((operation, number) => {
    const call: Node<I, O> = { operation, number, kind: 'call', ...links };
    if (operation.output === undefined) return [call];
    const answer: Node<I, O> = { operation, number, kind: 'return', ...links };
    call.answer = answer;
    return [call, answer];
  });
  const timeOf = ({ kind, operation }: Node<I, O>): number =>
    (kind === 'call' ? operation?.invokedMs : operation?.endedMs) ?? 0;
  const rank = ({ kind }: Node<I, O>): number => (kind === 'call' ? 0 : 1);
  nodes.sort((a, b) => timeOf(a) - timeOf(b) || rank(a) - rank(b));
  const head: Node<I, O> = { operation: undefined, number: -1, kind: 'head', ...links };
  let last = head;
  for (const node of nodes) {
    last.next = node;
    node.previous = last;
    last = node;
  }
  return head;
}

function unlink<I, O>(node: Node<I, O>): void {
  if (node.previous !== undefined) node.previous.next = node.next;
  if (node.next !== undefined) node.next.previous = node.previous;
}

function relink<I, O>(node: Node<I, O>): void {
  if (node.previous !== undefined) node.previous.next = node;
  if (node.next !== undefined) node.next.previous = node;
}
