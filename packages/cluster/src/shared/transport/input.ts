/*
 * Actions to run after the current input, in the same call into JavaScript. A microtask would cost
 * a second call from Node.js and an object for async hooks, a dozen times for a single write.
 */
const actions: (() => void)[] = [];
let isInInput = false;

/** Handles an input, then runs the actions that it deferred. */
export function asInput<Input>(take: (input: Input) => void, input: Input): void {
  if (isInInput) return take(input);
  isInInput = true;
  try {
    take(input);
    while (actions.length > 0) actions.shift()!();
  } finally {
    isInInput = false;
    // Actions remain only after an error.
    while (actions.length > 0) queueMicrotask(actions.shift()!);
  }
}

/** Runs `action` after the current input has been handled, before any other input. */
export function afterInput(action: () => void): void {
  if (isInInput) actions.push(action);
  else queueMicrotask(action);
}
