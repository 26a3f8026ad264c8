import { realTime, sleep } from '@bellwether/basics';
import { REPORT_LIMITS } from './limits.ts';

/** Work that yields after every small step. Commands may be applied at each `yield`. */
export type Steps<Result> = Generator<void, Result>;

/** A token bucket of CPU time, shared because all groups of a process share its event loop. */
let creditMs: number = REPORT_LIMITS.burstMs;
let creditedAtMs = 0;

/** Runs a report in short slices, within a fixed share of the CPU however many are running. */
export async function runPaced<Result>(steps: Steps<Result>): Promise<Result> {
  const { sliceMs, cpuShare } = REPORT_LIMITS;
  for (;;) {
    while (charge(0) < 0) await sleep(Math.ceil(-creditMs / cpuShare));
    const startMs = realTime.nowMs();
    let step = steps.next();
    while (step.done !== true && realTime.nowMs() - startMs < sliceMs) step = steps.next();
    charge(realTime.nowMs() - startMs);
    if (step.done === true) return step.value;
    await new Promise<void>((resolve) => void realTime.setImmediate(resolve));
  }
}

/** Returns the remaining credit. */
function charge(usedMs: number): number {
  const { burstMs, cpuShare } = REPORT_LIMITS;
  const nowMs = realTime.nowMs();
  creditMs = Math.min(burstMs, creditMs + (nowMs - creditedAtMs) * cpuShare) - usedMs;
  creditedAtMs = nowMs;
  return creditMs;
}
