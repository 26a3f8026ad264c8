import type { Log } from '../replica.ts';

/** How a step of an import reports to its caller, and is cancelled. */
export interface Reporting {
  readonly log: Log;
  readonly signal: AbortSignal | undefined;
}

/** Returns a function that takes the bytes so far, and logs each further tenth of `size`. */
export function reportTenths(verb: string, size: number, log: Log): (bytes: number) => void {
  let reported = 0;
  return (bytes) => {
    const tenths = Math.floor((10 * bytes) / size);
    if (tenths > reported) log(`${verb} ${10 * tenths}% of ${size} bytes`, 'info');
    reported = tenths;
  };
}
