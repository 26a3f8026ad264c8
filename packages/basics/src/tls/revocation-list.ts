import type { X509Certificate } from 'node:crypto';
import { blocksIn } from './chain.ts';
import { type DerValue, partAt, partsOf, readDer, TAG } from './der.ts';
import { nameText } from './subject.ts';

/** The header of a certificate revocation list (RFC 5280, section 5.1). */
export interface RevocationList {
  /** In Java's format. */
  readonly issuer: string;
  /** thisUpdate, in ms since 1970. */
  readonly startMs: number;
  /** nextUpdate; Infinity for a list that does not expire. */
  readonly endMs: number;
}

/** Splits a PEM text into one string per list, because Node.js reads only the first. */
export function splitLists(text: string): readonly string[] {
  const lists = blocksIn(text, 'X509 CRL');
  // If there is no list, Node.js reports the problem.
  return lists.length === 0 ? [text] : lists;
}

/** @param text one list in PEM that OpenSSL has accepted */
export function readRevocationList(text: string): RevocationList {
  const [, issuer, thisUpdate, nextUpdate] = fieldsOf(text);
  return {
    issuer: issuer === undefined ? '' : nameText(issuer),
    startMs: timeMsOf(thisUpdate) ?? 0,
    endMs: timeMsOf(nextUpdate) ?? Infinity,
  };
}

/**
 * True if a list of the certificate's issuer names it. The lists' signatures are not checked.
 *
 * @param texts lists in PEM that OpenSSL has accepted
 */
export function isRevoked(certificate: X509Certificate, texts: readonly string[]): boolean {
  const parts = partsOf(partAt(readDer(certificate.raw), 0));
  // The version before the serial number is optional.
  const [serial, , issuer] = parts.slice(parts.findIndex(({ tag }) => tag === TAG.integer));
  return texts.flatMap(splitLists).some((text) => {
    const [, listIssuer, ...rest] = fieldsOf(text);
    const entries = rest.find(({ tag }) => tag === TAG.sequence);
    if (entries === undefined || nameText(listIssuer!) !== nameText(issuer!)) return false;
    return partsOf(entries).some((entry) => partAt(entry, 0).content.equals(serial!.content));
  });
}

/** The fields of a list after its optional version. */
function fieldsOf(text: string): readonly DerValue[] {
  const der = Buffer.from(text.replace(/-----[^-]*-----/g, ''), 'base64');
  return partsOf(partAt(readDer(der), 0)).filter(({ tag }) => tag !== TAG.integer);
}

function timeMsOf(value: DerValue | undefined): number | undefined {
  if (value?.tag !== TAG.utcTime && value?.tag !== TAG.generalizedTime) return undefined;
  const text = value.content.toString('latin1');
  const century = text < '50' ? '20' : '19';
  const digits = value.tag === TAG.utcTime ? `${century}${text}` : text;
  return Date.parse(digits.replace(/^(\d{4})(..)(..)(..)(..)(..).*/, '$1-$2-$3T$4:$5:$6Z'));
}
