/** Matches `isHeld` among the outermost names of a destructured first parameter. */
const DESTRUCTURES_IS_HELD = /^[^({=]*\(\s*\{(?:[^{}()]|\{[^{}]*\})*?\bisHeld\b/;

/**
 * Refuses the function of a lock or a job if its parameter copies `isHeld`, which would stay true.
 *
 * @throws TypeError
 */
export function checkHolder(work: unknown): void {
  if (!DESTRUCTURES_IS_HELD.test(String(work))) return;
  throw new TypeError(
    'isHeld is a property that changes, so a destructured one would stay true: write ' +
      '(hold) => ..., and read hold.isHeld each time',
  );
}
