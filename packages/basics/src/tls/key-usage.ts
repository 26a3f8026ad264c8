import type { X509Certificate } from 'node:crypto';

const USAGES = { serverAuth: '1.3.6.1.5.5.7.3.1', clientAuth: '1.3.6.1.5.5.7.3.2' } as const;

export type KeyUsage = keyof typeof USAGES;

/** Node.js has the extendedKeyUsage in `keyUsage`, and undefined there when it is absent. */
const usagesOf = ({ keyUsage }: X509Certificate): readonly string[] | undefined => keyUsage;

/** Whether the certificate's extendedKeyUsage names this usage. */
const namesUsage = (certificate: X509Certificate, usage: KeyUsage): boolean =>
  usagesOf(certificate)?.includes(USAGES[usage]) ?? false;

/** A certificate without an extendedKeyUsage allows every usage. */
export const allowsUsage = (certificate: X509Certificate, usage: KeyUsage): boolean =>
  usagesOf(certificate) === undefined || namesUsage(certificate, usage);

/** Whether `bellwether certificates` made it for a node: its CA gives serverAuth to nodes only. */
export function isIssuedForNode(certificate: X509Certificate): boolean {
  const isOwnAuthority = /^CN=Bellwether CA [0-9a-f]{8}$/.test(certificate.issuer);
  return isOwnAuthority && namesUsage(certificate, 'serverAuth');
}
