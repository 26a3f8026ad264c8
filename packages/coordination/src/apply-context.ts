import type { EventQueue } from './event-queue.ts';
import type { QuotaExceeded } from './quotas.ts';
import { RequestIdentities } from './request-identities.ts';
import type { Tree } from './tree.ts';
import type { Znode } from './znode.ts';

/** The context of the command being applied. One object is reused for all commands. */
export class ApplyContext {
  readonly tree: Tree;
  readonly events: EventQueue;
  readonly identities = new RequestIdentities();
  /** The command's log index plus the tree's `zxidLead`. */
  zxid = 0;
  timeMs = 0;
  sessionId = 0;
  /** True if exceeding a hard quota fails the operation. */
  isQuotaEnforced = false;
  /** The znode that the operation created or changed. */
  result: Znode | undefined = undefined;

  readonly onQuotaExceeded: (exceeded: QuotaExceeded) => void;

  constructor(tree: Tree, events: EventQueue, onQuotaExceeded: (exceeded: QuotaExceeded) => void) {
    this.tree = tree;
    this.events = events;
    this.onQuotaExceeded = onQuotaExceeded;
  }
}

/** Returns the next 32-bit version, skipping -1, which means "any" in requests. */
export function nextVersion(version: number): number {
  const next = (version + 1) | 0;
  return next === -1 ? 0 : next;
}
