import { connect } from 'node:tls';
import type { ConnectionOptions, DetailedPeerCertificate, TLSSocket } from 'node:tls';
import { readRevocationList, realTime, revocationListsOf } from '@bellwether/basics';

interface Resumable {
  readonly session: Buffer;
  /** Expiry time in ms since the Unix epoch. */
  readonly endMs: number;
}

/**
 * Caches the latest TLS session for each server. Resumption skips server verification, so a session
 * is kept only until the first certificate in its chain, or the first revocation list, expires.
 */
export class TlsSessions {
  readonly #byServer = new Map<string, Resumable>();
  readonly #listsEndMs: number;

  /** @param given options that OpenSSL has accepted */
  constructor(given: ConnectionOptions) {
    // Node.js ignores `crl` beside a `secureContext`, whose own lists cannot be read.
    this.#listsEndMs =
      given.secureContext && given.crl
        ? 0
        : Math.min(...revocationListsOf(given).map((list) => readRevocationList(list).endMs));
  }

  /** Connects, resuming the cached session if there is one, and caches the resulting session. */
  connect(server: string, options: ConnectionOptions): TLSSocket {
    const found = this.#byServer.get(server);
    const offered = found && realTime.wallMs() < found.endMs ? found : undefined;
    // If this connection fails, the session is not offered again.
    this.#byServer.delete(server);
    const socket = connect({ session: offered?.session, ...options });
    socket.once('secureConnect', () => {
      const resumed = socket.isSessionReused() && offered;
      const endMs = resumed ? resumed.endMs : Math.min(this.#listsEndMs, chainEndMs(socket));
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
