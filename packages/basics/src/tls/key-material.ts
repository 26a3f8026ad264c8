import type { SecureContextOptions } from 'node:tls';
import type { Given } from '../options.ts';
import { splitLists } from './revocation-list.ts';

/** What one side of TLS shows and trusts, as PEM texts. */
export interface KeyMaterial {
  /** Own private key, not encrypted; undefined: it shows no certificate. */
  readonly key: string | undefined;
  /** The certificate for `key`, and behind it those that lead to its CA. */
  readonly cert: string | undefined;
  /** Who is trusted, and nobody else; each text may hold several certificates. */
  readonly ca: readonly string[];
  /** Revocation lists: one of every CA, or none. */
  readonly crl: readonly string[];
}

/**
 * The same for `tls.connect`, `tls.createServer` and `https`. `ca` is always there: Node.js trusts
 * every public CA without it.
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
    // An empty list would switch the check on, and nobody would pass it.
    crl: crl.length === 0 ? undefined : crl.flatMap(splitLists),
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.3',
    // A CA that is trusted need not be a root, as in Java. OpenSSL can't tell whether such a one is
    // revoked.
    allowPartialTrustChain: crl.length === 0,
  };
}
