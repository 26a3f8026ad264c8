import { CONTAINER, PERSISTENT } from './znode-kind.ts';
import type { Znode } from './znode.ts';

/**
 * Returns true if a container or TTL znode has expired at `timeMs`
 * (ContainerManager.getCandidates). Only childless znodes expire. A container expires once it has
 * had children; one that never had any expires after `neverUsedMsMax`, or never if that is 0.
 */
export function isExpired(znode: Znode, timeMs: number, neverUsedMsMax: number): boolean {
  if (znode.kind >= PERSISTENT || znode.numChildren > 0) return false;
  const ageMs = timeMs - znode.mtime;
  if (znode.kind !== CONTAINER) return ageMs > -znode.kind;
  if (znode.childrenCreated > 0) return true;
  return neverUsedMsMax > 0 && ageMs > neverUsedMsMax;
}

/**
 * Scans containers and TTL znodes in slices, so that a million of them do not block the thread. The
 * tree may change between slices; new znodes are included.
 */
export class ExpiryScan {
  private readonly expirable: Iterator<Znode>;
  private isOver = false;

  /** Use Coordinator.scanExpirable. */
  constructor(expirable: Iterable<Znode>) {
    this.expirable = expirable[Symbol.iterator]();
  }

  /** True when the scan is complete. */
  get isDone(): boolean {
    return this.isOver;
  }

  /**
   * Checks the next `count` znodes.
   *
   * @param timeMs the cluster's time; the time of the deletion's entry makes the final decision
   * @returns the paths of expired znodes, whose deletion the caller should propose
   */
  next(count: number, timeMs: number, neverUsedMsMax: number): string[] {
    const due: string[] = [];
    for (let i = 0; i < count && !this.isOver; i++) {
      const { done, value } = this.expirable.next();
      if (done === true) this.isOver = true;
      else if (isExpired(value, timeMs, neverUsedMsMax)) due.push(value.path);
    }
    return due;
  }
}
