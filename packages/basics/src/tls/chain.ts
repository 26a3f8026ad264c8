import { X509Certificate, type KeyObject } from 'node:crypto';
import { realTime } from '../real-time.ts';

type Certificates = readonly X509Certificate[];

/**
 * Builds the chain to present: the certificate of `key`, then its issuers, from certificates in any
 * order. Where there is a choice (renewed or cross-signed certificates), it takes the one that is
 * valid and leads to a trusted CA, because the other side does not try alternatives.
 *
 * @returns none when no certificate belongs to the key
 */
export function chainOf(key: KeyObject, all: Certificates, trusted: Certificates): Certificates {
  const chain = all
    .filter((each) => each.checkPrivateKey(key))
    .sort((a, b) => Number(isValid(b)) - Number(isValid(a)) || endMsOf(b) - endMsOf(a))
    .slice(0, 1);
  for (let last = chain[0]; last !== undefined && !isSelfSigned(last);) {
    const issued = last;
    // An expired certificate above a trusted CA is a leftover of the issuer's bundle.
    const isComplete = chain.some((each) => isAnchored(each, trusted));
    const issuers = all
      .filter((each) => !chain.includes(each) && isIssuedBy(issued, each))
      .filter((each) => !isComplete || isValid(each));
    last = bestOf(issuers, all, trusted);
    if (last !== undefined) chain.push(last);
  }
  return chain;
}

/** Among equals the file's order decides, except that a renewed certificate replaces its original. */
function bestOf(issuers: Certificates, all: Certificates, trusted: Certificates) {
  const rank = (each: X509Certificate): number =>
    (isValid(each) ? 2 : 0) + (leadsToTrusted(each, all, trusted) ? 1 : 0);
  const [first] = issuers.toSorted((a, b) => rank(b) - rank(a));
  if (first === undefined) return undefined;
  return issuers
    .filter((each) => each.issuer === first.issuer && rank(each) === rank(first))
    .sort((a, b) => endMsOf(b) - endMsOf(a))[0];
}

function leadsToTrusted(from: X509Certificate, all: Certificates, trusted: Certificates): boolean {
  // Iterating a set visits what is added meanwhile.
  const reached = new Set([from]);
  for (const certificate of reached) {
    if (isAnchored(certificate, trusted)) return true;
    for (const each of all) if (isValid(each) && isIssuedBy(certificate, each)) reached.add(each);
  }
  return false;
}

const isAnchored = (certificate: X509Certificate, trusted: Certificates): boolean =>
  trusted.some(
    (each) => isValid(each) && (each.raw.equals(certificate.raw) || isIssuedBy(certificate, each)),
  );

export const isIssuedBy = (certificate: X509Certificate, issuer: X509Certificate): boolean =>
  certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);

export const isSelfSigned = (certificate: X509Certificate): boolean =>
  certificate.issuer === certificate.subject && certificate.verify(certificate.publicKey);

/** Nodes that trust each other's own certificates need not list themselves. */
export const pinsNodes = (own: X509Certificate, trusted: Certificates): boolean =>
  isSelfSigned(own) || trusted.some(({ ca }) => !ca);

const isValid = (certificate: X509Certificate): boolean =>
  startMsOf(certificate) <= realTime.wallMs() && realTime.wallMs() < endMsOf(certificate);

/** When a certificate becomes valid, in ms since 1970. */
export const startMsOf = ({ validFrom }: X509Certificate): number => Date.parse(validFrom);

/** When a certificate expires, in ms since 1970. */
export const endMsOf = ({ validTo }: X509Certificate): number => Date.parse(validTo);

/** The PEM blocks of one kind in a text, such as `CERTIFICATE`. */
export function blocksIn(text: string, label: string): readonly string[] {
  const block = new RegExp(`-----BEGIN ${label}-----[^-]*-----END ${label}-----`, 'g');
  return Array.from(text.matchAll(block), ([found]) => `${found}\n`);
}

/** @throws if a certificate is damaged */
export const certificatesIn = (text: string): Certificates =>
  blocksIn(text, '(?:X509 |TRUSTED )?CERTIFICATE').map((block) => new X509Certificate(block));
