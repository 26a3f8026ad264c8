import type { Given, KeyMaterial } from '@bellwether/basics';

/** Mutual TLS between the nodes of a cluster. */
export interface PeerTls {
  /** This node's key and certificate, the trusted CAs, and revocation lists. */
  readonly material: Given<KeyMaterial>;
  /** The protocol of this node's outgoing connections. Default: 'tls'. */
  readonly call?: 'tls' | 'plain' | undefined;
  /**
   * The protocols that its port accepts. Default: 'tls'. Use 'both' only while migrating a cluster
   * to TLS: it lets anyone connect in plaintext.
   */
  readonly accept?: 'tls' | 'plain' | 'both' | undefined;
  /** Requires a certificate to cover its node's host in the member list. Default: true. */
  readonly checkNames?: boolean | undefined;
  /**
   * Patterns for the names in node certificates, such as `db*.example`; a `*` matches any text
   * without a dot. They identify a node that joined while this one was down, and every node if
   * `checkNames` is false. By default, names that are numbered like the members' are accepted.
   */
  readonly peerNames?: readonly string[] | undefined;
  /** OpenSSL cipher names for TLS 1.2 and 1.3. Default: those of Node.js. */
  readonly ciphers?: string | undefined;
}
