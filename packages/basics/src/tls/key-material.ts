import type { SecureContextOptions } from 'node:tls';
import type { Given } from '../options.ts';
import { splitLists } from './revocation-list.ts';

/** The key, certificates and trust anchors of one side of a TLS connection, in PEM. */
export interface KeyMaterial {
  /** The unencrypted private key. If undefined, no certificate is presented. */
  readonly key: string | undefined;
  /** The certificate for `key`, followed by its intermediate CAs. */
  readonly cert: string | undefined;
  /** The only trusted CAs. Each string may hold several certificates. */
  readonly ca: readonly string[];
  /** Revocation lists: one for every CA, or none. */
  readonly crl: readonly string[];
}

/**
 * Converts key material to options for `tls.connect`, `tls.createServer` and `https`. Always sets
 * `ca`, because Node.js otherwise trusts every public CA.
 */
export function contextOptions({
  key,
  cert,
  ca = [],
  crl = [],
}: Given<KeyMaterial>): SecureContextOptions {
  return {
    key,
    cert,
    ca: [...ca],
    // An empty array would enable the check, and every certificate would fail it.
    crl: crl.length === 0 ? undefined : crl.flatMap(splitLists),
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.3',
    // As in Java, a trusted CA need not be a root. But OpenSSL cannot check such a CA for
    // revocation.
    allowPartialTrustChain: crl.length === 0,
  };
}
