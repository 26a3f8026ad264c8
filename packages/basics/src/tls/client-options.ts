import { createPrivateKey } from 'node:crypto';
import type { SecureContextOptions } from 'node:tls';
import { certificatesIn } from './chain.ts';

/** A trusted CA need not be a root, unless there are revocation lists: those need the whole chain. */
export function trustingIntermediates<Options extends SecureContextOptions>(
  given: Options,
): Options {
  return given.ca && !given.crl ? { allowPartialTrustChain: true, ...given } : given;
}

/** Lets a command accept the same files as a node, including a chain in any order. */
export function withNodeRules<Options extends SecureContextOptions>(given: Options): Options {
  const cert = ownCertificateFirst(given);
  return { ...trustingIntermediates(given), ...(cert !== undefined && { cert }) };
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
