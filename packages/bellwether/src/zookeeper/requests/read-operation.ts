import type { Coordinator } from '@bellwether/coordination';
import type { ErrorCode, JuteReader, JuteWriter } from '@bellwether/protocol';
import type { Connection } from '../connections/connection.ts';

/** What `run` says when the reply goes out part by part, and nothing more is to be written. */
export const SENT_APART = undefined;

/** A request that is answered from this node's own state. Nothing in it waits. */
export interface ReadOperation<Found = unknown> {
  /** What ZooKeeper calls it where it reports a connection's last request. */
  readonly name: string;
  /** Whether it leaves watches; 'ifAsked': where the last byte of the request is a flag that is set. */
  readonly mayWatch: 'always' | 'ifAsked' | 'never';
  /**
   * Reads the request behind its header, and finds what the reply is written from.
   *
   * @param xid of the request, for a reply that goes out part by part
   * @returns that; or the reply's error code, and then the reply is a header alone
   * @throws ProtocolError for a malformed request
   */
  run(
    coordinator: Coordinator,
    connection: Connection,
    reader: JuteReader,
    xid: number,
  ): Found | ErrorCode | typeof SENT_APART;
  /** Writes what stands behind the reply's header. */
  write(output: JuteWriter, found: Found): void;
}

/** What is found is of interest to the operation alone. */
export function operation<Found extends object>(read: ReadOperation<Found>): ReadOperation {
  return read;
}
