import type { Socket } from 'node:net';

export type WireSecurity = 'tls' | 'plain';

/** The first byte of every TLS connection: the type of a handshake record. */
export const TLS_FIRST_BYTE = 0x16;

/** Peeks at the first byte to detect TLS. The byte stays available to the next reader. */
export function detectTls(socket: Socket, then: (security: WireSecurity) => void): void {
  socket.once('data', (chunk) => {
    socket.pause();
    socket.unshift(chunk);
    then(chunk[0] === TLS_FIRST_BYTE ? 'tls' : 'plain');
  });
}
