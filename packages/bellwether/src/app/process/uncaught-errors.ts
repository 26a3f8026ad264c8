/**
 * Calls `onError` for each uncaught error or unhandled rejection, before the program's own listeners,
 * and without changing whether it ends the process. Returns the function that stops this.
 */
export function monitorUncaughtErrors(onError: (error: unknown) => void): () => void {
  if (monitors.add(onError).size === 1) {
    process.on('uncaughtExceptionMonitor', notify);
    (process as NodeJS.EventEmitter)
      .on('newListener', onNewListener)
      .on('removeListener', onRemovedListener);
    if (hasOwnListener()) process.prependListener(REJECTION, notify);
  }
  return () => {
    if (!monitors.delete(onError) || monitors.size > 0) return;
    (process as NodeJS.EventEmitter)
      .off('newListener', onNewListener)
      .off('removeListener', onRemovedListener);
    process.off('uncaughtExceptionMonitor', notify).off(REJECTION, notify);
  };
}

/** It has no monitor, and any listener keeps the process alive. So ours only joins the program's. */
const REJECTION = 'unhandledRejection';
/** Identifies the listeners of all copies of this package. */
const MARK = Symbol.for('bellwether.errorMonitor');

const monitors = new Set<(error: unknown) => void>();
const notify = Object.assign((error: unknown) => monitors.forEach((monitor) => monitor(error)), {
  [MARK]: true,
});

const hasOwnListener = (): boolean => process.listeners(REJECTION).some((it) => !(MARK in it));

function onNewListener(event: unknown, listener: object): void {
  if (event !== REJECTION || MARK in listener) return;
  if (!process.listeners(REJECTION).includes(notify)) process.prependListener(REJECTION, notify);
}

function onRemovedListener(event: unknown): void {
  if (event === REJECTION && !hasOwnListener()) process.off(REJECTION, notify);
}
