/* How a script, which is not a replica, reaches an application and its groups. */
import type { Socket } from 'node:net';
import type { CallOptions } from '@bellwether/basics';
import type { Fence } from '../../shared/fence.ts';

/** Takes over the connections to a discovery port whose first line has the field `script`. */
export interface ScriptHost {
  /** The port accepts this many connections in addition to those of probes. */
  connectionsMax(): number;
  /**
   * @param socket paused; it is in plaintext if the replicas allow that
   * @param answer sends the replica's line, with this value as its field `script`
   */
  accept(request: unknown, socket: Socket, answer: (value: object) => void): void;
}

/** A script's call, on the replica that runs it. Values are those of `valueCodec`. */
export interface IncomingCall {
  /**
   * A replica that leaves keeps serving this connection for a while, until the result is called.
   *
   * @throws ClusterError STOPPED if it is leaving already
   */
  hold?(): () => void;
  /** Aborts when the script no longer waits. */
  readonly signal: AbortSignal;
  /** False while so many replies are unsent that no further result should be computed. */
  readonly hasRoom: boolean;
  untilRoom(): Promise<void>;
  /** Sends a part of a download, before the reply. */
  send(chunk: Uint8Array): Promise<void>;
  /** @throws TypeError if the value cannot be encoded */
  reply(value: unknown): void;
}

/** Replies to a call, or rejects. */
export type CallHandler = (request: unknown, call: IncomingCall) => Promise<void>;

/** A script's connection to a `CallHandler`, on whichever replica has one. */
export interface CallLink {
  /**
   * A read is repeated on another replica if the connection is lost. A write then rejects. A watch
   * is a read that `close` does not wait for. With a fence, the request gets its `validForMs` as of
   * the moment at which it is sent.
   *
   * @throws ClusterError of the handler; UNREACHABLE, NO_GROUP, STOPPED, ABORTED, TIMED_OUT.
   *   Indeterminate: OUTCOME_UNKNOWN
   */
  call(
    kind: 'read' | 'write' | 'watch',
    request: unknown,
    options: CallOptions & { readonly fence?: Fence | undefined },
  ): Promise<unknown>;
  /**
   * Makes a call that sends chunks. `use` is called again if the replica is lost meanwhile.
   *
   * @returns the reply
   */
  download(
    request: unknown,
    use: (chunks: AsyncIterable<Uint8Array>) => Promise<unknown>,
    signal?: AbortSignal,
  ): Promise<unknown>;
  /** Gives the calls in flight a moment to finish. */
  close(): Promise<void>;
}

/** The property `groupHost` of an application from `connectToCluster`. */
export interface RemoteGroupHost {
  /** Resolves when a replica that has the database open has answered. */
  connect(database: string, signal: AbortSignal | undefined): Promise<CallLink>;
}
