import type { ListenConfig } from '../common/addresses.ts';
import type { KeyFiles } from './load-keys.ts';

/** TLS settings of one listening port. */
export interface TlsConfig {
  readonly files: KeyFiles;
  /** Whether a client certificate is required, optional or not requested. */
  readonly callers: 'need' | 'want' | 'none';
  /** OpenSSL cipher names for TLS 1.2 and 1.3; defaults to those of Node.js. */
  readonly ciphers?: string | undefined;
}

export interface ClientTlsConfig extends TlsConfig {
  /** The TLS-only port, if any. */
  readonly listen: ListenConfig | undefined;
  /** Whether the plaintext port also accepts TLS. */
  readonly otherPort: 'plain' | 'both';
}

/** The admin server has one port, which accepts either TLS only or both protocols. */
export interface AdminTlsConfig extends TlsConfig {
  readonly accept: 'tls' | 'both';
}

/** Peers always authenticate each other with certificates. */
export interface PeerTlsConfig {
  readonly files: KeyFiles;
  readonly call: 'tls' | 'plain';
  readonly accept: 'tls' | 'plain' | 'both';
  readonly checkNames: boolean;
  /** Names of nodes in certificates, with `*` as a wildcard. */
  readonly peerNames?: readonly string[] | undefined;
  readonly ciphers?: string | undefined;
}

/** Ports without TLS settings use plaintext. */
export interface SecurityConfig {
  /** The subject of the super user's certificate, in Java's notation. */
  readonly superSubject?: string | undefined;
  readonly clients?: ClientTlsConfig | undefined;
  readonly peers?: PeerTlsConfig | undefined;
  readonly admin?: AdminTlsConfig | undefined;
}
