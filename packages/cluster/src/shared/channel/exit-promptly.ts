import { realTime, sleep } from '@bellwether/basics';

/** A working resolver answers sooner. */
const LOOKUP_MS_MAX = 500;
const POLL_MS = 20;

const isLookingUp = (): boolean => process.getActiveResourcesInfo().includes('GetAddrInfoReqWrap');

/**
 * Exits with code 0. Node.js cannot cancel a lookup of the system resolver and waits for it on
 * exit, which takes 10 s or more in a DNS outage. In that case, the process ends by SIGTERM.
 */
export async function exitPromptly(): Promise<never> {
  const untilMs = realTime.nowMs() + LOOKUP_MS_MAX;
  while (isLookingUp() && realTime.nowMs() < untilMs) await sleep(POLL_MS);
  if (isLookingUp()) {
    // Added last, so that the other listeners of the exit still run.
    process.on('exit', () => process.removeAllListeners('SIGTERM').kill(process.pid, 'SIGTERM'));
  }
  process.exit(0);
}
