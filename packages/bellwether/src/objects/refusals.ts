/*
 * A closing application refuses calls without any I/O. A loop that catches the error and calls
 * again would then never return to the event loop, and so block the hand-over and every signal.
 */
import { realTime, rethrowLater } from '@bellwether/basics';

/** After this many refusals in a row, the caller is taken to be an endless loop. */
const PROMPT_TURNS_MAX = 100;
/** It then waits this long for each, on a timer that does not keep the process alive. */
const PAUSE_MS = 100;

/** Turns of the event loop in a row that have delivered refusals. */
let turns = 0;
let lastTurnMs = -Infinity;

/** Reads only the code, because the error may come from another copy of this package. */
function hasCode(error: unknown, ...codes: readonly unknown[]): boolean {
  return codes.includes((error as { readonly code?: unknown } | undefined)?.code);
}

/** True for the error of a call on an application that is closing or closed. */
export function isRefusal(error: unknown): boolean {
  return hasCode(error, 'STOPPED', 'closed');
}

/** Rethrows an error, in a later turn of the event loop if the next call would fail at once too. */
export async function rethrowPaced(error: unknown): Promise<never> {
  if (hasCode(error, 'ABORTED', 'aborted', 'lost')) return rethrowLater(error);
  if (!isRefusal(error)) throw error;
  // Calls that are refused together count once.
  const turn = realTime.nowMs() - lastTurnMs > PAUSE_MS ? 1 : turns + 1;
  if (turn > PROMPT_TURNS_MAX) {
    await new Promise<void>((resolve) => void realTime.setTimeout(resolve, PAUSE_MS).unref());
  }
  return rethrowLater(error).finally(() => {
    lastTurnMs = realTime.nowMs();
    turns = turn;
  });
}
