/*
 * The leader expires sessions, but its proposal may reach the log only under the next leader, which
 * may have heard from the session since. The command therefore carries the term in which it was
 * decided, and takes effect only if its entry has that term:
 *
 * closeSession command of @bellwether/coordination (10 bytes) | term i64
 */
import { encodeCloseSession } from '@bellwether/coordination';
import { JuteReader, JuteWriter } from '@bellwether/protocol';
import type { Term } from '@bellwether/raft';

const sample = new JuteWriter();
encodeCloseSession(sample, 1, 'expired');
const CLOSE_SESSION_TYPE = sample.view()[0];
const CLOSE_SESSION_BYTES = sample.length;
const EXPIRY_BYTES = CLOSE_SESSION_BYTES + 8;

export function encodeExpiry(writer: JuteWriter, sessionId: number, term: Term): void {
  encodeCloseSession(writer, sessionId, 'expired');
  writer.writeLong(term);
}

export interface Expiry {
  readonly sessionId: number;
  /** The term in which it was decided. */
  readonly term: Term;
}

/** Returns undefined for any other command. */
export function readExpiry(payload: Uint8Array): Expiry | undefined {
  if (payload[0] !== CLOSE_SESSION_TYPE || payload.length !== EXPIRY_BYTES) return undefined;
  const sessionId = new JuteReader(payload, 1).readLong();
  return { sessionId, term: new JuteReader(payload, CLOSE_SESSION_BYTES).readLong() };
}

/**
 * Returns the command to apply, or undefined for an expiry that was decided in another term than
 * its entry's. The result is the same on all nodes, since both terms are in the log.
 */
export function withoutStaleExpiry(payload: Uint8Array, term: Term): Uint8Array | undefined {
  const expiry = readExpiry(payload);
  if (expiry === undefined) return payload;
  return expiry.term === term ? payload.subarray(0, CLOSE_SESSION_BYTES) : undefined;
}
