import type { X509Certificate } from 'node:crypto';
import { type DerValue, oidOf, partAt, partsOf, TAG } from '@bellwether/basics';
import { certificateFrom } from './store-contents.ts';

const SIGNED_DATA = '1.2.840.113549.1.7.2';
const CERTIFICATES_TAG = 0xa0;

/** @param first the first part of a file's outermost sequence */
export const isPkcs7 = (first: DerValue | undefined): boolean =>
  first?.tag === TAG.oid && oidOf(first) === SIGNED_DATA;

/** The certificates of a `.p7b` file (RFC 2315), in which Microsoft's CA delivers a chain. */
export function certificatesInPkcs7(contentInfo: DerValue, file: string): X509Certificate[] {
  return partsOf(partAt(contentInfo, 1, 0))
    .filter(({ tag }) => tag === CERTIFICATES_TAG)
    .flatMap(partsOf)
    .map(({ bytes }) => certificateFrom(bytes, file));
}
