import type { X509Certificate } from 'node:crypto';
import { isIP, SocketAddress } from 'node:net';

/** A certificate may have hundreds of names; a message shows this many. */
const NAMES_SHOWN = 8;

/** Letter case, a trailing dot and the spelling of an IPv6 address make no difference. */
export function canonicalHost(host: string): string {
  if (isIP(host) !== 6) return host.replace(/\.$/, '').toLowerCase();
  return new SocketAddress({ address: host.replace(/%.*/, ''), family: 'ipv6' }).address;
}

/** The `servername` option for a host. SNI allows no address and no trailing dot (RFC 6066). */
export function serverNameFor(host: string): { readonly servername?: string } {
  return isIP(host) === 0 ? { servername: host.replace(/\.$/, '') } : {};
}

/** Node.js quotes a name with unusual characters and escapes its commas, so splitting is safe. */
function alternativeNames({ subjectAltName = '' }: X509Certificate, kind: string): string[] {
  return subjectAltName
    .split(', ')
    .filter((name) => name.startsWith(`${kind}:`))
    .map((name) => name.slice(kind.length + 1));
}

/** Node.js leaves out the subject when it is empty. */
export const subjectLine = ({ subject = '' }: Partial<X509Certificate>): string =>
  subject.replaceAll('\n', ', ');

export const issuerLine = ({ issuer = '' }: Partial<X509Certificate>): string =>
  issuer.replaceAll('\n', ', ');

function commonNames({ subject = '' }: Partial<X509Certificate>): string[] {
  return subject.split('\n').flatMap((part) => /^CN=(.+)/.exec(part)?.[1] ?? []);
}

/** The common name counts only where there is no DNS name (RFC 6125, section 6.4.4). */
function hostNames(certificate: X509Certificate): string[] {
  const names = alternativeNames(certificate, 'DNS');
  return (names.length > 0 ? names : commonNames(certificate)).map(canonicalHost);
}

/** The host names, wildcards and addresses of a certificate, in canonical form. */
export function namesOf(certificate: X509Certificate): readonly string[] {
  const addresses = alternativeNames(certificate, 'IP Address').map(canonicalHost);
  return [...hostNames(certificate), ...addresses];
}

/** True if the certificate is valid for a host name or address. Does not use DNS. */
export function coversHost(certificate: X509Certificate, host: string): boolean {
  if (isIP(host) !== 0) return certificate.checkIP(canonicalHost(host)) !== undefined;
  const wanted = canonicalHost(host);
  if (certificate.checkHost(wanted) !== undefined) return true;
  // OpenSSL matches no name with a trailing dot, and no wildcard with a label that has a "_".
  const wildcard = wanted.replace(/^[^.]+(?=\.[^.]+\.)/, '*');
  return hostNames(certificate).some((name) => name === wanted || name === wildcard);
}

/** For a message: "a, 10.0.0.1". */
export function describeNames(certificate: X509Certificate): string {
  const { subjectAltName } = certificate;
  if (subjectAltName === undefined) return subjectLine(certificate);
  const names = subjectAltName.split(', ').map((name) => name.replace(/^(DNS|IP Address):/, ''));
  const more = names.length > NAMES_SHOWN ? [`${names.length - NAMES_SHOWN} more`] : [];
  return [...names.slice(0, NAMES_SHOWN), ...more].join(', ');
}

/** Explains, in parentheses, why a name that seems to match `host` does not; else ''. */
export function nearMiss(certificate: X509Certificate, host: string): string {
  const wanted = canonicalHost(host);
  const names = hostNames(certificate);
  const isCommonName = commonNames(certificate).map(canonicalHost).includes(wanted);
  if (isIP(host) !== 0 && (isCommonName || names.includes(wanted))) {
    return ' (an address must be an IP entry of subjectAltName, not a DNS entry or the common name)';
  }
  if (isCommonName) return ' (the common name is ignored when subjectAltName has DNS names)';
  const isBelowWildcard = names.some(
    (name) => name.startsWith('*.') && wanted.endsWith(name.slice(1)),
  );
  return isBelowWildcard ? ' (a wildcard matches one label, and needs two labels after it)' : '';
}
