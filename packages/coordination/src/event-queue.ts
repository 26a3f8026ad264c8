import { WatchEventType } from '@bellwether/protocol';
import type { AclList } from './acl-table.ts';
import type { WatchTable } from './watch-table.ts';

/**
 * Buffers the watch events of one command until it has succeeded, because a failed multi fires
 * none. Buffers nothing if there are no watches.
 */
export class EventQueue {
  /** The paths of the ephemerals that the command has deleted. The reader empties it. */
  readonly deletedEphemerals: string[] = [];
  /** See `Coordinator.observe`. */
  observers: readonly ((path: string) => void)[] = [];
  private readonly watches: WatchTable;
  private events: {
    readonly type: WatchEventType;
    readonly path: string;
    readonly acl: AclList;
  }[] = [];

  constructor(watches: WatchTable) {
    this.watches = watches;
  }

  push(type: WatchEventType, path: string, acl: AclList): void {
    if (type !== WatchEventType.nodeChildrenChanged)
      for (const observer of this.observers) observer(path);
    if (this.watches.isEmpty) return;
    this.events.push({ type, path, acl });
  }

  /** Fires the events in order. */
  fire(zxid: number): void {
    const { events } = this;
    if (events.length === 0) return;
    this.events = [];
    for (const { type, path, acl } of events) this.watches.fire(type, path, acl, zxid);
  }

  /** Forgets the effects of a command that has failed. */
  clear(): void {
    this.deletedEphemerals.length = 0;
    this.events = [];
  }
}
