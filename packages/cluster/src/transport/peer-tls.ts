import type { Given, KeyMaterial } from '@bellwether/basics';

/** TLS between the nodes of a cluster. Whoever calls or is called shows a certificate. */
export interface PeerTls {
  /** This node's key and certificate, the trusted CAs, and revocation lists. */
  readonly material: Given<KeyMaterial>;
  /** How this node calls the others; 'tls' when absent. */
  readonly call?: 'tls' | 'plain' | undefined;
  /**
   * What it takes on its port; 'tls' when absent. 'both' is for the time in which a cluster moves
   * to TLS: anybody may still come in clear.
   */
  readonly accept?: 'tls' | 'plain' | 'both' | undefined;
  /**
   * Whether a certificate must have the name by which the members know its node; true when absent.
   */
  readonly checkNames?: boolean | undefined;
  /**
   * The names that nodes have in their certificates, such as `db*.example`; a `*` stands for any
   * text without a dot. They identify a node that joined while this one was away, and every node
   * when `checkNames` is false. When absent, names that are numbered like the members' are accepted.
   */
  readonly peerNames?: readonly string[] | undefined;
  /** For TLS 1.2 and 1.3, by OpenSSL's names; those of Node.js when absent. */
  readonly ciphers?: string | undefined;
}
