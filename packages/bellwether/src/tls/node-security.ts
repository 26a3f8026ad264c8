import { X509Certificate } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { DatedCertificate, KeyMaterial } from '@bellwether/basics';
import type { PeerTls } from '@bellwether/cluster';
import type { Logger } from '../common/log/logger.ts';
import type { KeyFiles, LoadedKeys } from './load-keys.ts';
import { logExpiry } from './log-expiry.ts';
import { RenewedKeys } from './renewed-keys.ts';
import type { PeerTlsConfig, SecurityConfig, TlsConfig } from './security-config.ts';
import { TlsListener } from './tls-listener.ts';

type Port = TlsConfig | PeerTlsConfig;

/** Explains why a port could not work with these keys; undefined if it could. */
export type PortCheck = (keys: LoadedKeys, port: Port) => Promise<string | undefined>;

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
  readonly #ports: readonly Port[];
  readonly #check: PortCheck;
  readonly #keys: RenewedKeys[] = [];
  readonly #endWatch: () => void;
  /** The checks of the current renewal, in order. Each port that has the files asks for the same. */
  #checks: { keys: LoadedKeys; port: Port; fault: Promise<string | undefined> }[] = [];

  /** @throws KeyFileError when the files can't be used */
  constructor(
    { clients, peers, admin }: SecurityConfig,
    log: Logger,
    check: PortCheck,
    onPeersRenewed: (material: KeyMaterial) => void = () => undefined,
  ) {
    this.#log = log;
    this.#ports = [peers, clients, admin].filter((port) => port !== undefined);
    this.#check = check;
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

  /** Why the changed files would not work after a restart. */
  get fault(): string | undefined {
    return this.#keys.find(({ fault }) => fault !== undefined)?.fault;
  }

  close(): void {
    this.#endWatch();
    for (const keys of this.#keys) keys.close();
  }

  /** Handshakes in memory never yield to I/O, so several in one turn would stall the service. */
  #checkInTurn(keys: LoadedKeys, port: Port): Promise<string | undefined> {
    const same = this.#checks.find((it) => it.port === port && isDeepStrictEqual(it.keys, keys));
    if (same !== undefined) return same.fault;
    const fault: Promise<string | undefined> = Promise.allSettled(
      this.#checks.map((it) => it.fault),
    )
      .then(() => nextTurn())
      .then(() => this.#check(keys, port))
      .finally(() => {
        if (this.#checks.at(-1)?.fault === fault) this.#checks = [];
      });
    this.#checks.push({ keys, port, fault });
    return fault;
  }

  #listener(use: string, config: TlsConfig): TlsListener {
    const keys = this.#open(use, config.files, (material) => listener.renew(material));
    const listener = new TlsListener(config, keys.material);
    return listener;
  }

  #open(use: string, files: KeyFiles, onRenewed: (material: KeyMaterial) => void): RenewedKeys {
    // Ports with the same files accept or refuse a renewal together.
    const ports = this.#ports.filter((port) => isDeepStrictEqual(port.files, files));
    const keys = new RenewedKeys({
      files,
      faultsIn: (loaded) => Promise.all(ports.map((port) => this.#checkInTurn(loaded, port))),
      onRenewed: (material) => {
        try {
          onRenewed(material);
        } catch (cause) {
          const file = (files.certificates ?? files.keyStore)?.path;
          throw new Error(`${file}: ${(cause as Error).message}`, { cause });
        }
        const until = material.cert && new X509Certificate(material.cert).validTo;
        const fields = { for: use, until };
        this.#log.event('certificatesRenewed', 'loaded renewed certificates', fields);
      },
      onError: (text) => this.#log.event('certificatesRefused', text, { for: use }),
    });
    this.#keys.push(keys);
    return keys;
  }
}
