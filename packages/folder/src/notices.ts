import type { Silence } from './local/mappings.ts';

/** Something that the operator should know. Paths are those on this machine. */
export type Notice =
  /** It was not the cluster's, and has been moved to `kept`. */
  | { readonly type: 'setAside'; readonly path: string; readonly kept: string }
  /** It had changed without an event, and a comparison has found that. */
  | { readonly type: 'missed'; readonly path: string }
  /** It is another user's, and cannot be read. Its copy, if any, stays as it was. */
  | { readonly type: 'locked'; readonly path: string }
  /** A connection that was not the program's has been left with a deleted copy of this database. */
  | { readonly type: 'cutOff'; readonly path: string }
  /** Another directory has taken the place of one of the folders. */
  | { readonly type: 'replaced'; readonly path: string }
  /** The supervisor reads all of it for each change, or with a `Silence` for each output. */
  | {
      readonly type: 'slow';
      readonly path: string;
      readonly bytes: number;
      readonly cause: Silence | 'journal' | 'writes';
    }
  /** It is still being read and sent, and output waits for that. */
  | { readonly type: 'longRead'; readonly path: string; readonly bytes: number }
  /** A marker that was created in a folder in use has been deleted. */
  | { readonly type: 'markerIgnored'; readonly path: string }
  | { readonly type: 'converted'; readonly path: string };

export type OnNotice = (notice: Notice) => void;
