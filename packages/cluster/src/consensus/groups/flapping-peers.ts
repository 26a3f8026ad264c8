import type { NodeId } from '@bellwether/raft';
import { PLACEMENT_LIMITS } from '../../shared/detection/limits.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';

interface Uptime {
  /** Undefined while the peer is down. */
  upSinceMs: number | undefined;
  /** The time for which it must stay up; undefined before its first failure. */
  waitMs: number | undefined;
}

/**
 * Keeps the balancer from giving groups to a peer that keeps failing, since each failure interrupts
 * them. A single failure, such as a restart, costs no wait. All times are running time.
 */
export class FlappingPeers {
  readonly #records = new Map<NodeId, Uptime>();

  /** Call this on every tick. */
  observe(voters: readonly NodeId[], isUp: (id: NodeId) => boolean, nowMs: number): void {
    for (const id of this.#records.keys()) if (!voters.includes(id)) this.#records.delete(id);
    for (const id of voters) {
      const record = this.#records.get(id) ?? { upSinceMs: undefined, waitMs: undefined };
      this.#records.set(id, record);
      if (isUp(id)) record.upSinceMs ??= nowMs;
      else if (record.upSinceMs !== undefined) {
        record.waitMs = nextWaitMs(record.waitMs, nowMs - record.upSinceMs);
        record.upSinceMs = undefined;
      }
    }
  }

  isAvoided(id: NodeId, nowMs: number): boolean {
    const { upSinceMs = nowMs, waitMs = 0 } = this.#records.get(id) ?? {};
    return nowMs - upSinceMs < waitMs;
  }
}

/** At least twice the last uptime, so that a peer with a regular cycle gets no group again. */
function nextWaitMs(waitMs: number | undefined, upMs: number): number | undefined {
  const { backoffMsMin, backoffMsMax } = PLACEMENT_LIMITS;
  if (upMs < GROUP_LIMITS.sameFailureMsMax) return waitMs;
  if (waitMs === undefined || upMs >= waitMs + backoffMsMax) return 0;
  return Math.min(Math.max(2 * waitMs, 2 * upMs, backoffMsMin), backoffMsMax);
}
