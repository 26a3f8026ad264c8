import type { ListenConfig } from '../common/addresses.ts';
import type { KeyFiles } from './load-keys.ts';

/** TLS for those who connect to one of the node's ports. */
export interface TlsConfig {
  readonly files: KeyFiles;
  /** Whether whoever connects has to show a certificate, may, or is not asked for one. */
  readonly callers: 'need' | 'want' | 'none';
  /** For TLS 1.2 and 1.3, by OpenSSL's names; those of Node.js when undefined. */
  readonly ciphers?: string | undefined;
}

export interface ClientTlsConfig extends TlsConfig {
  /** A port for TLS alone; undefined: there is none. */
  readonly listen: ListenConfig | undefined;
  /** Whether the other port takes TLS too. */
  readonly otherPort: 'plain' | 'both';
}

/** The admin server has one port, for both or for TLS alone. */
export interface AdminTlsConfig extends TlsConfig {
  readonly accept: 'tls' | 'both';
}

/** Nodes always show each other certificates. */
export interface PeerTlsConfig {
  readonly files: KeyFiles;
  readonly call: 'tls' | 'plain';
  readonly accept: 'tls' | 'plain' | 'both';
  readonly checkNames: boolean;
  /** Names of nodes in certificates, with `*` as a wildcard. */
  readonly peerNames?: readonly string[] | undefined;
  readonly ciphers?: string | undefined;
}

/** What is missing is said in clear. */
export interface SecurityConfig {
  /** The super user: the subject of a certificate, as Java writes it. */
  readonly superSubject?: string | undefined;
  readonly clients?: ClientTlsConfig | undefined;
  readonly peers?: PeerTlsConfig | undefined;
  readonly admin?: AdminTlsConfig | undefined;
}
