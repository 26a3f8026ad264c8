import type { Coordinator } from '@bellwether/coordination';
import type { ErrorCode, JuteReader, JuteWriter } from '@bellwether/protocol';
import type { Connection } from '../connections/connection.ts';

/** The result of `run` when the reply is sent in parts, and nothing more is to be written. */
export const SENT_IN_PARTS = undefined;

/** A request that is answered synchronously from the local state. */
export interface ReadOperation<Found = unknown> {
  /** ZooKeeper's name for it as a connection's last operation. */
  readonly name: string;
  /** Whether it sets watches. 'ifAsked': if the flag in the request's last byte is set. */
  readonly mayWatch: 'always' | 'ifAsked' | 'never';
  /**
   * Parses the request's body, and looks up the data for the reply.
   *
   * @param xid the request's xid, for a reply that is sent in parts
   * @returns the data, or the error code of a header-only reply
   * @throws ProtocolError for a malformed request
   */
  run(
    coordinator: Coordinator,
    connection: Connection,
    reader: JuteReader,
    xid: number,
  ): Found | ErrorCode | typeof SENT_IN_PARTS;
  /** Writes the reply's body. */
  write(output: JuteWriter, found: Found): void;
}

/** Erases `Found`, which only the operation itself uses. */
export function operation<Found extends object>(read: ReadOperation<Found>): ReadOperation {
  return read;
}
