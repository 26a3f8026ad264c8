import { connect, type LookupFunction, type Socket } from 'node:net';
import { diagnoseTls, lookupIn, names, serverNameFor } from '@bellwether/basics';
import type { Server } from './ask-word.ts';

/** A command has one attempt to find the cause, and a handshake is slow on a busy machine. */
const PROBE_MS_MAX = 10_000;

/**
 * Connects to a server, over TLS if it has TLS settings.
 *
 * @param onOpen called when the socket is writable; with TLS, after the server is verified
 */
export function dialServer(
  { host, port, tls }: Server,
  lookup: LookupFunction,
  onOpen: () => void,
): Socket {
  if (tls === undefined) return connect({ host, port, noDelay: true, lookup }, onOpen);
  // Loaded lazily: it takes several milliseconds, and most commands do not need it.
  const { connect: connectTls } = process.getBuiltinModule('node:tls');
  return connectTls({ ...serverNameFor(host), ...tls.options, host, port, lookup }, onOpen);
}

/**
 * Checks whether a TLS mismatch caused a failure, and calls back with the cause. Returns a cancel
 * function.
 */
export function whyUnanswered(
  { host, port, tls }: Server,
  reason: Error,
  onKnown: (why: Error) => void,
): () => void {
  const certificate = tls?.options.cert === undefined ? 'absent' : 'present';
  const options = tls && { ...serverNameFor(host), ...tls.options };
  return diagnoseTls(
    reason,
    { host, port, lookup: lookupIn(names), tls: options, certificate, probeMs: PROBE_MS_MAX },
    onKnown,
  );
}
