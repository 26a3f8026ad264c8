import { createPrivateKey } from 'node:crypto';
import type { SecureContextOptions } from 'node:tls';
import { certificatesIn } from './chain.ts';
import { splitLists } from './revocation-list.ts';

/**
 * Adapts a client's options so that it accepts the same files as a node: a trusted CA need not be a
 * root, a chain may be in any order, and one text may hold several revocation lists.
 */
export function withNodeRules<Options extends SecureContextOptions>(given: Options): Options {
  const { ca, crl, allowPartialTrustChain = crl === undefined } = given;
  const cert = ownCertificateFirst(given);
  return {
    ...given,
    ...(ca !== undefined && { allowPartialTrustChain }),
    ...(crl !== undefined && { crl: [crl].flat().flatMap((each) => splitLists(textOf(each))) }),
    ...(cert !== undefined && { cert }),
  };
}

const textOf = (pem: string | Uint8Array): string => Buffer.from(pem).toString();

/** undefined when there is nothing to reorder. */
function ownCertificateFirst({ cert, key, passphrase }: SecureContextOptions): string | undefined {
  if (!cert || !key || Array.isArray(cert) || Array.isArray(key)) return undefined;
  try {
    const privateKey = createPrivateKey({ key, passphrase });
    const all = certificatesIn(textOf(cert));
    const at = all.findIndex((each) => each.checkPrivateKey(privateKey));
    return at <= 0 ? undefined : [all[at], ...all.toSpliced(at, 1).reverse()].join('');
  } catch {
    // `createSecureContext` reports what is wrong with them.
    return undefined;
  }
}
