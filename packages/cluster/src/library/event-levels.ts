/*
 * A user's `onEvent` receives only text, since it is often `console.log`. An application's log also
 * needs to know which events are warnings.
 */
type OnText = (text: string) => void;

/** Registered, because `@bellwether/sqlite` may be used with the copy inside `bellwether`. */
const ON_WARNING = Symbol.for('bellwether.onWarning');

/** Returns an `onEvent` for which `warningsOf` finds another level. */
export function withLevels(log: (text: string, level: 'info' | 'warn') => void): OnText {
  const onWarning: OnText = (text) => log(text, 'warn');
  return Object.assign((text: string) => log(text, 'info'), { [ON_WARNING]: onWarning });
}

/** The function for those events of `onEvent` that need an operator. */
export function warningsOf(onEvent: OnText | undefined): OnText | undefined {
  return (onEvent as { [ON_WARNING]?: OnText } | undefined)?.[ON_WARNING] ?? onEvent;
}
