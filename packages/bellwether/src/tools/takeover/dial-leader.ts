import { connect, type Socket } from 'node:net';
import { checkServerIdentity, connect as connectTls } from 'node:tls';
import { contextOptions, lookupIn, names, serverNameFor } from '@bellwether/basics';
import type { Logger } from '../../common/log/logger.ts';
import { logExpiry } from '../../tls/log-expiry.ts';
import { RenewedKeys } from '../../tls/renewed-keys.ts';
import type { PeerTlsConfig } from '../../tls/security-config.ts';
import type { OldServer } from './old-servers.ts';

/** Connects to quorum ports, in plaintext or with the node's peer certificates. */
export class LeaderDialer {
  readonly #tls: PeerTlsConfig | undefined;
  readonly #keys: RenewedKeys | undefined;
  readonly #endWatch: (() => void) | undefined;

  /** @throws KeyFileError */
  constructor(tls: PeerTlsConfig | undefined, log: Logger) {
    this.#tls = tls;
    const onError = (text: string): void => log.event('certificatesRefused', text);
    this.#keys = tls && new RenewedKeys({ files: tls.files, onRenewed: () => undefined, onError });
    this.#endWatch = tls && logExpiry(() => this.#keys?.certificates ?? [], log);
  }

  /** The likely reasons why a leader closes the connection without a response. */
  get advice(): string {
    const tls =
      this.#tls === undefined
        ? 'if it has sslQuorum=true, give this node TLS for its peers'
        : "it has to trust this node's certificate; if it has no sslQuorum, add --plain-quorum";
    return `${tls}; SASL is not supported, so it needs quorum.auth.serverRequireSasl=false`;
  }

  dial({ host, port }: OldServer, onOpen: () => void): Socket {
    const place = { host, port, lookup: lookupIn(names) };
    if (this.#tls === undefined || this.#keys === undefined) return connect(place, onOpen);
    const options = {
      ...place,
      ...contextOptions(this.#keys.material),
      ...serverNameFor(host),
      ciphers: this.#tls.ciphers,
      checkServerIdentity: this.#tls.checkNames ? checkServerIdentity : () => undefined,
    };
    return connectTls(options, onOpen);
  }

  close(): void {
    this.#endWatch?.();
    this.#keys?.close();
  }
}
