import { X509Certificate } from 'node:crypto';
import type { DatedCertificate, KeyMaterial } from '@bellwether/basics';
import type { PeerTls } from '@bellwether/cluster';
import type { Logger } from '../common/log/logger.ts';
import type { KeyFiles } from './load-keys.ts';
import { logExpiry } from './log-expiry.ts';
import { RenewedKeys } from './renewed-keys.ts';
import type { SecurityConfig, TlsConfig } from './security-config.ts';
import { TlsListener } from './tls-listener.ts';

/**
 * A node's TLS state for clients, peers and the admin server. Replaced files take effect without a
 * restart; existing connections keep their keys.
 */
export class NodeSecurity {
  readonly clients: TlsListener | undefined;
  readonly admin: TlsListener | undefined;
  /** The peer settings at startup. */
  readonly peers: PeerTls | undefined;
  readonly #log: Logger;
  readonly #keys: RenewedKeys[] = [];
  readonly #endWatch: () => void;

  /** @throws KeyFileError when the files can't be used */
  constructor(
    { clients, peers, admin }: SecurityConfig,
    log: Logger,
    onPeersRenewed: (material: KeyMaterial) => void = () => undefined,
  ) {
    this.#log = log;
    this.clients = clients && this.#listener('clients', clients);
    this.admin = admin && this.#listener('the admin server', admin);
    if (peers !== undefined) {
      const { files, ...how } = peers;
      const keys = this.#open('peers', files, onPeersRenewed);
      this.peers = { ...how, material: keys.material };
    }
    this.#endWatch = logExpiry(() => this.certificates, log);
  }

  /** Certificates and revocation lists of all ports, and overdue certificates of clients, each once. */
  get certificates(): readonly DatedCertificate[] {
    const all = [
      ...this.#keys.flatMap(({ certificates }) => certificates),
      ...[this.clients, this.admin].flatMap(
        (listener) => listener?.overdueClients.certificates ?? [],
      ),
    ];
    const byName = new Map(all.map((one) => [`${one.use} ${one.subject} ${one.endMs}`, one]));
    return [...byName.values()];
  }

  close(): void {
    this.#endWatch();
    for (const keys of this.#keys) keys.close();
  }

  #listener(use: string, config: TlsConfig): TlsListener {
    const keys = this.#open(use, config.files, (material) => listener.renew(material));
    const listener = new TlsListener(config, keys.material);
    return listener;
  }

  #open(use: string, files: KeyFiles, onRenewed: (material: KeyMaterial) => void): RenewedKeys {
    const keys = new RenewedKeys({
      files,
      onRenewed: (material) => {
        const until = material.cert && new X509Certificate(material.cert).validTo;
        const fields = { for: use, until };
        this.#log.event('certificatesRenewed', 'loaded renewed certificates', fields);
        onRenewed(material);
      },
      onError: (text) => this.#log.event('certificatesRefused', text),
    });
    this.#keys.push(keys);
    return keys;
  }
}
