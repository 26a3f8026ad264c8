import { connect } from 'node:tls';
import type { ConnectionOptions, DetailedPeerCertificate, TLSSocket } from 'node:tls';
import { realTime } from '@bellwether/basics';

interface Resumable {
  readonly session: Buffer;
  /** In ms since 1970. */
  readonly endMs: number;
}

/**
 * The newest TLS session with each server. Resuming one skips the verification of the server, so a
 * session is kept only until the first certificate that vouched for it expires.
 */
export class TlsSessions {
  readonly #byServer = new Map<string, Resumable>();

  /** Opens a connection with the session to resume, if any, and keeps the session that results. */
  connect(server: string, options: ConnectionOptions): TLSSocket {
    const found = this.#byServer.get(server);
    const offered = found && realTime.wallMs() < found.endMs ? found : undefined;
    // A session that leads to no connection is not tried again.
    this.#byServer.delete(server);
    const socket = connect({ session: offered?.session, ...options });
    socket.once('secureConnect', () => {
      const resumed = socket.isSessionReused() && offered;
      const endMs = resumed ? resumed.endMs : chainEndMs(socket);
      if (resumed) this.#byServer.set(server, resumed);
      // Node.js emits it after `secureConnect`, also for TLS 1.2.
      socket.on('session', (session: Buffer) => this.#byServer.set(server, { session, endMs }));
    });
    return socket;
  }
}

function chainEndMs(socket: TLSSocket): number {
  // A root is its own issuer, and a server with a pre-shared key has no certificate.
  const chain = new Set<Partial<DetailedPeerCertificate>>([socket.getPeerCertificate(true)]);
  for (const { issuerCertificate } of chain) if (issuerCertificate) chain.add(issuerCertificate);
  return Math.min(...[...chain].map(({ valid_to: end }) => (end ? Date.parse(end) : Infinity)));
}
