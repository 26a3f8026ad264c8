/*
 * Work that follows an input in the same call into JavaScript. A microtask would do the same, with
 * a second call from Node.js and an object for async hooks, a dozen times for a lone write.
 */
const actions: (() => void)[] = [];
let isInInput = false;

/** Takes an input, then does what was left for its end. */
export function asInput<Input>(take: (input: Input) => void, input: Input): void {
  if (isInInput) return take(input);
  isInInput = true;
  try {
    take(input);
    while (actions.length > 0) actions.shift()!();
  } finally {
    isInInput = false;
    // Only after an error.
    while (actions.length > 0) queueMicrotask(actions.shift()!);
  }
}

/** Runs `action` when the input at hand has been taken, before any other. */
export function afterInput(action: () => void): void {
  if (isInInput) actions.push(action);
  else queueMicrotask(action);
}
