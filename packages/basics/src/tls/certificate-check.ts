import { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { realTime } from '../real-time.ts';
import { coversHost, describeNames, issuerLine, nearMiss } from './certificate-names.ts';
import { certificateMistake } from './words.ts';

/** Whose certificate it is. Why it is refused is read at both ends. */
export type Shower = 'the caller' | 'the called node' | 'the client' | 'this node';

/**
 * What the other side shows; undefined when that is nothing. Its chain is left as it is:
 * `getPeerX509Certificate` takes the certificate out, and finds none the next time.
 */
export function certificateOf(socket: TLSSocket): X509Certificate | undefined {
  // Its types say that there always is one.
  const shown = socket.getPeerCertificate() as { readonly raw?: Buffer } | null;
  return shown?.raw === undefined ? undefined : new X509Certificate(shown.raw);
}

/** Why what the other side shows isn't trusted; undefined: a CA of this node's has signed it. */
export function refusalOfCertificate(
  socket: TLSSocket,
  certificate: X509Certificate | undefined,
  who: Shower,
): string | undefined {
  // Without one there is nothing that `authorized` could speak of.
  if (certificate === undefined) return noCertificate(who);
  if (socket.authorized) return undefined;
  const code = String(socket.authorizationError);
  const endMs = Date.parse(certificate.validTo);
  if (code === 'CERT_HAS_EXPIRED' && endMs < realTime.wallMs()) {
    return `${who}'s certificate expired on ${dayOf(endMs)}: renew it`;
  }
  return `${who}'s certificate ${certificateMistake(code, issuerLine(certificate))}`;
}

export const noCertificate = (who: Shower): string =>
  `${who} shows no certificate: give it key and certificate`;

export const dayOf = (ms: number): string => new Date(ms).toISOString().slice(0, 10);

/**
 * Why a certificate is not that of a node: it has none of the node's names. Names are never looked
 * up: whoever answers for the name servers could pass for any node.
 *
 * @param hosts of the node in the member list; one of them has to match
 */
export function refusalOfNames(
  certificate: X509Certificate,
  hosts: readonly string[],
  who: Shower,
): string | undefined {
  if (hosts.some((host) => coversHost(certificate, host))) return undefined;
  const wanted = [...new Set(hosts)];
  const hint = wanted.map((host) => nearMiss(certificate, host)).find((each) => each !== '') ?? '';
  return (
    `${who}'s certificate is for ${describeNames(certificate)}, and not for ${wanted.join(' or ')}, ` +
    `where the members have it: its subjectAltName must contain that${hint}`
  );
}
