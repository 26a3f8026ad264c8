import { exitWithoutTerminal } from '@bellwether/cluster/internal';
import { onTerminalClosed } from './hangups.ts';

/**
 * Calls `onSignal` for SIGINT, SIGTERM and the SIGHUP of a closed terminal.
 *
 * @returns a function that removes the handlers
 */
export function onStopSignals(onSignal: (signal: NodeJS.Signals) => void): () => void {
  const leaveTerminal = onTerminalClosed(() => onSignal('SIGHUP'));
  process.on('SIGINT', onSignal).on('SIGTERM', onSignal);
  return () => {
    leaveTerminal();
    process.off('SIGINT', onSignal).off('SIGTERM', onSignal);
  };
}

/** Keeps the server running when its terminal or log reader goes away. Later output is lost. */
export function ignoreClosedOutput(): void {
  exitWithoutTerminal();
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
}
