import { onStopSignals } from '../common/stop-signals.ts';

/** The program gets these as they come. */
const FORWARDED = ['SIGHUP', 'SIGUSR1', 'SIGUSR2', 'SIGWINCH'] as const;
/** The terminal and a parent such as npm both pass on one Ctrl-C. */
const ECHO_MS = 1_000;
const PARENT_POLL_MS = 200;

export interface SignalHandlers {
  /** @param type `force` for each stop signal after the first */
  readonly onStop: (type: 'stop' | 'force', signal: NodeJS.Signals) => void;
  readonly onOther: (signal: NodeJS.Signals) => void;
}

/** The handlers stay until the process ends. */
export function handleSignals({ onStop, onOther }: SignalHandlers): void {
  let lastMs: number | undefined;
  const isEcho = (): boolean => lastMs !== undefined && performance.now() - lastMs < ECHO_MS;
  const onStopSignal = (signal: NodeJS.Signals): void => {
    if (isEcho()) return;
    const type = lastMs === undefined ? 'stop' : 'force';
    lastMs = performance.now();
    onStop(type, signal);
  };
  onStopSignals(onStopSignal);
  process.on('SIGQUIT', onStopSignal);
  if (isRunByNpm()) onParentEnded(() => lastMs === undefined && onStopSignal('SIGTERM'));
  // The SIGHUP of a closed terminal has just been taken for a stop.
  for (const signal of FORWARDED) process.on(signal, () => isEcho() || onOther(signal));
}

/** npm and npx pass a stop signal to a shell, which dies of it and leaves this process behind. */
const isRunByNpm = (): boolean =>
  /^"?bellwether\b[^&]*$/.test(process.env['npm_lifecycle_script'] ?? '');

function onParentEnded(listener: () => void): void {
  const parent = process.ppid;
  setInterval(() => process.ppid === parent || listener(), PARENT_POLL_MS).unref();
}
