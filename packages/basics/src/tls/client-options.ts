import { createPrivateKey } from 'node:crypto';
import type { SecureContextOptions } from 'node:tls';
import { certificatesIn } from './chain.ts';
import { splitLists } from './revocation-list.ts';

/**
 * Lets a client accept the same files as a node: a chain in any order, several revocation lists in
 * one text, and a trusted CA that is not a root. Revocation lists do need the whole chain.
 */
export function withNodeRules<Options extends SecureContextOptions>(given: Options): Options {
  const cert = ownCertificateFirst(given);
  const crl = revocationListsOf(given);
  return {
    ...(given.ca && crl.length === 0 && { allowPartialTrustChain: true }),
    ...given,
    ...(cert !== undefined && { cert }),
    ...(crl.length > 0 && { crl }),
  };
}

/** The option `crl`, with one list in each item. */
export function revocationListsOf({ crl }: SecureContextOptions): readonly string[] {
  return crl ? [crl].flat().flatMap((each) => splitLists(textOf(each))) : [];
}

const textOf = (pem: string | Uint8Array): string => Buffer.from(pem).toString();

/** Returns undefined if there is nothing to reorder. */
function ownCertificateFirst({ cert, key, passphrase }: SecureContextOptions): string | undefined {
  if (!cert || !key || Array.isArray(cert) || Array.isArray(key)) return undefined;
  try {
    const privateKey = createPrivateKey({ key, passphrase });
    const all = certificatesIn(textOf(cert));
    const at = all.findIndex((each) => each.checkPrivateKey(privateKey));
    return at <= 0 ? undefined : [all[at], ...all.toSpliced(at, 1).reverse()].join('');
  } catch {
    // `createSecureContext` will report the problem.
    return undefined;
  }
}
