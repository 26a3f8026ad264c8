import { connect, type LookupFunction, type Socket } from 'node:net';
import { diagnoseTls, lookupIn, names, serverNameFor } from '@bellwether/basics';
import type { Server } from './ask-word.ts';

/**
 * Opens a socket to a server, by TLS where that was asked for.
 *
 * @param onOpen something can be written; by TLS: the server is who it should be
 */
export function dialServer(
  { host, port, tls }: Server,
  lookup: LookupFunction,
  onOpen: () => void,
): Socket {
  if (tls === undefined) return connect({ host, port, noDelay: true, lookup }, onOpen);
  // It takes some ms to load, which most commands can do without.
  const { connect: connectTls } = process.getBuiltinModule('node:tls');
  return connectTls({ ...serverNameFor(host), ...tls.options, host, port, lookup }, onOpen);
}

/**
 * Calls back with what lies behind the end of such a socket, where that is TLS. Returns what ends
 * it.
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
    { host, port, lookup: lookupIn(names), tls: options, certificate },
    onKnown,
  );
}
