import type { WatchEventType } from '@bellwether/protocol';
import type { AclList } from './acl-table.ts';
import type { WatchTable } from './watch-table.ts';

/**
 * Buffers the watch events of one command until it has succeeded, because a failed multi fires
 * none. Buffers nothing if there are no watches.
 */
export class EventQueue {
  /** The paths of the ephemerals that the command has deleted. The reader empties it. */
  readonly deletedEphemerals: string[] = [];
  private readonly watches: WatchTable;
  private readonly types: WatchEventType[] = [];
  private readonly paths: string[] = [];
  private readonly acls: AclList[] = [];

  constructor(watches: WatchTable) {
    this.watches = watches;
  }

  push(type: WatchEventType, path: string, acl: AclList): void {
    if (this.watches.isEmpty) return;
    this.types.push(type);
    this.paths.push(path);
    this.acls.push(acl);
  }

  /** Fires the events in order. */
  fire(zxid: number): void {
    if (this.types.length === 0) return;
    for (let i = 0; i < this.types.length; i++) {
      this.watches.fire(this.types[i]!, this.paths[i]!, this.acls[i]!, zxid);
    }
    this.clearEvents();
  }

  /** Forgets the effects of a command that has failed. */
  clear(): void {
    this.deletedEphemerals.length = 0;
    this.clearEvents();
  }

  private clearEvents(): void {
    this.types.length = 0;
    this.paths.length = 0;
    this.acls.length = 0;
  }
}
