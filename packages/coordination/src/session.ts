import type { CloseCause } from './command.ts';

/** A session, replicated to all nodes. */
export class Session {
  /** The zxid of the command that created it, or a lower number if it was imported. */
  readonly id: number;
  readonly passwd: Uint8Array;
  timeoutMs: number;
  /** The node that its client is connected to. Requests through other nodes are rejected. */
  owner: number;
  /** For a session imported from Apache ZooKeeper, the unsigned 64-bit id that its client knows. */
  readonly clientId: bigint | undefined;

  constructor(id: number, passwd: Uint8Array, timeoutMs: number, owner: number, clientId?: bigint) {
    this.id = id;
    this.passwd = passwd;
    this.timeoutMs = timeoutMs;
    this.owner = owner;
    this.clientId = clientId;
  }
}

/** Notified when applying a command creates, moves or closes a session. */
export interface SessionListener {
  onSessionCreated(session: Session): void;
  /**
   * The client has reconnected, and `owner` and `timeoutMs` are updated. `previousOwner` may be the
   * same node, which must then close the older connection.
   */
  onSessionAttached(session: Session, previousOwner: number): void;
  /** Called after the session's ephemerals have been deleted and their watches have fired. */
  onSessionClosed(session: Session, cause: CloseCause): void;
  /** Called once the whole command has succeeded. `timeMs` is the time of its log entry. */
  onEphemeralDeleted?(path: string, timeMs: number): void;
}
