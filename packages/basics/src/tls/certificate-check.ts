import { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { realTime } from '../real-time.ts';
import { coversHost, describeNames, issuerLine, nearMiss } from './certificate-names.ts';
import { describeCertificateFailure } from './failure-messages.ts';

/** The owner of a certificate, named so that a refusal makes sense at both ends. */
export type CertificateOwner = 'the caller' | 'the called node' | 'the client' | 'this node';

/**
 * Returns the remote side's certificate, if any. Avoids `getPeerX509Certificate`, which removes the
 * certificate from the chain and finds none on the next call.
 */
export function certificateOf(socket: TLSSocket): X509Certificate | undefined {
  // The type definitions wrongly promise a certificate.
  const shown = socket.getPeerCertificate() as { readonly raw?: Buffer } | null;
  return shown?.raw === undefined ? undefined : new X509Certificate(shown.raw);
}

/** Explains why the remote certificate is not trusted; undefined if a trusted CA signed it. */
export function refusalOfCertificate(
  socket: TLSSocket,
  certificate: X509Certificate | undefined,
  who: CertificateOwner,
): string | undefined {
  // `authorized` is meaningless without a certificate.
  if (certificate === undefined) return noCertificate(who);
  if (socket.authorized) return undefined;
  const code = String(socket.authorizationError);
  const endMs = Date.parse(certificate.validTo);
  if (code === 'CERT_HAS_EXPIRED' && endMs < realTime.wallMs()) {
    return `${who}'s certificate expired on ${dayOf(endMs)}: renew it`;
  }
  return `${who}'s certificate ${describeCertificateFailure(code, issuerLine(certificate))}`;
}

export const noCertificate = (who: CertificateOwner): string =>
  `${who} presented no certificate: configure its key and certificate`;

export const dayOf = (ms: number): string => new Date(ms).toISOString().slice(0, 10);

/**
 * Explains why a certificate does not belong to a node: it covers none of the node's hosts. Names
 * are never resolved, because control of DNS would then allow impersonating any node.
 *
 * @param hosts the node's hosts in the member list; one must match
 */
export function refusalOfNames(
  certificate: X509Certificate,
  hosts: readonly string[],
  who: CertificateOwner,
): string | undefined {
  if (hosts.some((host) => coversHost(certificate, host))) return undefined;
  const wanted = [...new Set(hosts)];
  const hint = wanted.map((host) => nearMiss(certificate, host)).find((each) => each !== '') ?? '';
  return (
    `${who}'s certificate is for ${describeNames(certificate)}, not for ${wanted.join(' or ')}, ` +
    `its host in the member list: add that to its subjectAltName${hint}`
  );
}
