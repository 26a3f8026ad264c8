import type { RepairStatus } from '../history/history-status.ts';
import { LIMITS } from '../limits.ts';
import { REPAIR_LIMITS } from '../repair/limits.ts';

/**
 * A state machine whose state is lost or wrong. A start waits for the rebuild, but not for peers
 * that are away: the program may be about to start them.
 */
export class RebuildWait {
  /** The state must not be read. */
  isActive = false;
  /** Ends the wait of a start. */
  onLong: (() => void) | undefined;
  #waitedMs = 0;

  onStatus(repair: RepairStatus | undefined): void {
    const isWaiting = this.isActive && repair?.phase !== 'copying';
    this.#waitedMs = isWaiting ? this.#waitedMs + LIMITS.statusIntervalMs : 0;
    if (this.#waitedMs < REPAIR_LIMITS.donorMs) return;
    this.onLong?.();
    this.onLong = undefined;
  }
}
