import { LIMITS } from './limits.ts';

export interface TickTiming {
  readonly tickMs: number;
  readonly heartbeatTicks: number;
}

/** The ticks that stand for one tick of the default timing. Rare heartbeats lengthen every wait. */
export function stretchOf({ tickMs, heartbeatTicks }: TickTiming): number {
  return Math.max(LIMITS.tickMs / tickMs, heartbeatTicks / LIMITS.heartbeatTicks);
}

/** Converts a wait that callers notice. It grows with the heartbeat interval, not with the tick. */
export function retryTicks(defaultTicks: number, timing: TickTiming): number {
  return defaultTicks * Math.min(1, stretchOf(timing));
}
