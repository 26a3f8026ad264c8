import type { X509Certificate } from 'node:crypto';

const USAGES = { serverAuth: '1.3.6.1.5.5.7.3.1', clientAuth: '1.3.6.1.5.5.7.3.2' } as const;

export type KeyUsage = keyof typeof USAGES;

/** Node.js exposes extendedKeyUsage as `keyUsage`, which is undefined if it is absent. */
const usagesOf = ({ keyUsage }: X509Certificate): readonly string[] | undefined => keyUsage;

const namesUsage = (certificate: X509Certificate, usage: KeyUsage): boolean =>
  usagesOf(certificate)?.includes(USAGES[usage]) ?? false;

/** A certificate without an extendedKeyUsage allows every usage. */
export const allowsUsage = (certificate: X509Certificate, usage: KeyUsage): boolean =>
  usagesOf(certificate) === undefined || namesUsage(certificate, usage);

/**
 * True if `bellwether certificates` issued it for a node: that CA gives serverAuth only to nodes.
 */
export function isIssuedForNode(certificate: X509Certificate): boolean {
  const isOwnAuthority = /^CN=Bellwether CA [0-9a-f]{8}$/.test(certificate.issuer);
  return isOwnAuthority && namesUsage(certificate, 'serverAuth');
}
