/*
 * The steps of a run as plain data, which can be printed, saved and replayed. They refer to
 * servers' replies only symbolically.
 */

/** A znode's data: a string, null, or this many bytes. */
export type Data = string | null | { readonly bytes: number };

/** A literal path, or the nth most recent sequential znode. */
export type Path = string | null | { readonly numbered: number };

/** An ACL entry as it is sent; scheme and id may be null. */
export interface AskedAcl {
  readonly perms: number;
  readonly scheme: string | null;
  readonly id: string | null;
}

/** null is sent as a list of length -1. */
export type Acls = readonly AskedAcl[] | null;

/** create and its variants; only createTTL sends `ttlMs`. */
export interface CreateStep {
  readonly op: 'create' | 'create2' | 'createContainer' | 'createTTL';
  readonly path: Path;
  readonly data: Data;
  readonly acls: Acls;
  readonly flags: number;
  readonly ttlMs?: number;
}

/** A path and an expected version. */
export interface VersionedStep {
  readonly op: 'delete' | 'check';
  readonly path: Path;
  readonly version: number;
}

export interface SetDataStep {
  readonly op: 'setData';
  readonly path: Path;
  readonly data: Data;
  readonly version: number;
}

/** A read that may leave a watch. */
export interface WatchedStep {
  readonly op: 'exists' | 'getData' | 'getChildren' | 'getChildren2';
  readonly path: Path;
  readonly watch: boolean;
}

/** The parts of a multi, including invalid ones. */
export type PartStep = CreateStep | VersionedStep | SetDataStep | WatchedStep;

/** A client's watches as of `back` changes ago; a negative `back` means zxid 0. */
export interface SetWatchesStep {
  readonly op: 'setWatches' | 'setWatches2';
  readonly back: number;
  readonly data: readonly string[];
  readonly exist: readonly string[];
  readonly child: readonly string[];
  /** Only setWatches2 sends this field and the next. */
  readonly persistent: readonly string[];
  readonly recursive: readonly string[];
}

/** A membership change: incremental, or a whole new list. */
export interface ReconfigStep {
  readonly op: 'reconfig';
  readonly joining: string | null;
  readonly leaving: string | null;
  readonly members: string | null;
  /** The expected version of the configuration; -1 matches any. */
  readonly version: number;
}

/** A way to corrupt the body of a request. */
export type Damage =
  | { readonly kind: 'cut'; readonly bytes: number }
  | { readonly kind: 'flip'; readonly at: number; readonly mask: number }
  | { readonly kind: 'extend'; readonly hex: string };

/** One request of a session. */
export type Request =
  | PartStep
  | SetWatchesStep
  | ReconfigStep
  | {
      readonly op: 'getACL' | 'sync' | 'getAllChildrenNumber' | 'getEphemerals';
      readonly path: Path;
    }
  | { readonly op: 'setACL'; readonly path: Path; readonly acls: Acls; readonly version: number }
  | { readonly op: 'multi' | 'multiRead'; readonly parts: readonly PartStep[] }
  | { readonly op: 'auth'; readonly scheme: string | null; readonly auth: Data }
  | { readonly op: 'addWatch'; readonly path: Path; readonly mode: number }
  | { readonly op: 'checkWatches' | 'removeWatches'; readonly path: Path; readonly type: number }
  | { readonly op: 'ping' | 'closeSession' | 'whoAmI' }
  /** Any op code with any body. */
  | { readonly op: 'other'; readonly opCode: number; readonly hex: string }
  | { readonly op: 'damaged'; readonly request: Request; readonly damage: Damage }
  /** A request with an out-of-sequence xid. */
  | { readonly op: 'withXid'; readonly request: Request; readonly xid: number }
  /** A whole frame, its header included. */
  | { readonly op: 'frame'; readonly hex: string }
  /** A frame's length, without the frame. */
  | { readonly op: 'length'; readonly length: number };

/** A connect request. */
export interface ConnectSpec {
  /** new: no session. own: its previous session. The others are rejected. */
  readonly credentials:
    'new' | 'own' | 'wrongPassword' | 'shortPassword' | 'noPassword' | 'unknownSession';
  readonly timeoutMs: number;
  /** short: the form of clients before 3.4, without the read-only flag. */
  readonly form: 'long' | 'short';
  /** The last zxid that it claims to have seen. */
  readonly lastZxid: 'own' | 'zero' | 'future';
  /** It accepts a read-only server. */
  readonly readOnly?: boolean;
  /** Truncates the request by this many bytes. */
  readonly cutBytes?: number;
}

/** One step of one session; a session that is not connected connects first. */
export type Step = { readonly session: number } & (
  | { readonly kind: 'request'; readonly request: Request }
  /** Sent together, without waiting for replies. */
  | { readonly kind: 'pipeline'; readonly requests: readonly Request[] }
  /** The connection is cut; the session stays. */
  | { readonly kind: 'drop' }
  | { readonly kind: 'connect'; readonly server: number; readonly greeting: ConnectSpec }
  /** Moves the session to another server, then sends the request on the old connection. */
  | { readonly kind: 'move'; readonly server: number; readonly request: Request }
  /** Waits until this znode is gone in both systems. */
  | { readonly kind: 'untilGone'; readonly path: string }
);

/** A typical first connect request. */
export function newSession(timeoutMs: number): ConnectSpec {
  return { credentials: 'new', timeoutMs, form: 'long', lastZxid: 'own' };
}

/** A typical reconnect request. */
export function ownSession(timeoutMs: number): ConnectSpec {
  return { credentials: 'own', timeoutMs, form: 'long', lastZxid: 'own' };
}

const CHANGING: ReadonlySet<string> = new Set([
  'create',
  'create2',
  'createContainer',
  'createTTL',
  'delete',
  'setData',
  'setACL',
  'multi',
  'reconfig',
  'closeSession',
  'other',
  'frame',
]);

/** True if the request may change what other sessions see. */
export function mayChange(request: Request): boolean {
  return 'request' in request ? mayChange(request.request) : CHANGING.has(request.op);
}

/** True if the server may close the connection in response. */
export function mayClose(request: Request): boolean {
  if (request.op === 'withXid') return mayClose(request.request);
  return ['other', 'damaged', 'frame', 'length', 'auth', 'check'].includes(request.op);
}

/** The request's operation, even if it is damaged or has a custom xid. */
export function opOf(request: Request | undefined): Request['op'] | undefined {
  return request !== undefined && 'request' in request ? opOf(request.request) : request?.op;
}
