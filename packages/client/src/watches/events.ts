/** The kind of change that a watch reports. */
export type ZnodeEventType = 'created' | 'deleted' | 'dataChanged' | 'childrenChanged';

/** A change of a znode. */
export interface ZnodeEvent {
  readonly type: ZnodeEventType;
  /** The znode that changed. For a recursive watch it may be a descendant of the watched path. */
  readonly path: string;
}

/** A persistent watch may have missed events and is active again. Read the watched data again. */
export interface GapEvent {
  readonly type: 'gap';
  /** The watched path. */
  readonly path: string;
}

/** An event from a persistent watch. */
export type WatchEvent = ZnodeEvent | GapEvent;

/** The watch ended without observing a change. */
export interface WatchEndEvent {
  /**
   * `lost`: the session ended, along with its watches. `removed`: the server removed the watch.
   * `closed`: the client was closed.
   */
  readonly type: 'lost' | 'removed' | 'closed';
  /** The watched path. */
  readonly path: string;
}

/** The single event that a one-shot watch receives. */
export type OneShotEvent = ZnodeEvent | WatchEndEvent;

/** Called once for a one-shot watch, at the latest when the client is closed. */
export type OnWatch = (event: OneShotEvent) => void;
