/*
 * Distinguishes a node's certificate from a client's. One CA often signs both, so its signature
 * alone does not make a caller a peer. docs/reference/security.md has the rules for operators.
 */
import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import {
  allowsUsage,
  canonicalHost,
  coversHost,
  describeNames,
  isIssuedForNode,
  namesOf,
  refusalOfNames,
  subjectLine,
  type CertificateOwner,
} from '@bellwether/basics';
import type { PeerTls } from './peer-tls.ts';

/** The hosts against which a remote certificate is checked. */
export interface KnownHosts {
  /** Hosts of the member that it claims to be; empty if its id is unknown here. */
  readonly claimed: readonly string[];
  /** Hosts of all known peers. */
  readonly members: readonly string[];
}

/** This node's rules for peer certificates. */
export interface PeerRules extends Pick<PeerTls, 'checkNames' | 'peerNames'> {
  readonly own: X509Certificate;
}

/** Explains why a trusted certificate is not a peer's; undefined if it is. */
export function refusalAsPeer(
  certificate: X509Certificate,
  who: CertificateOwner,
  { claimed, members }: KnownHosts,
  { own, checkNames = true, peerNames }: PeerRules,
): string | undefined {
  if (!allowsUsage(certificate, 'serverAuth')) {
    return (
      `${who}'s certificate (${subjectLine(certificate)}) is a client's: ` +
      "the extendedKeyUsage of a node's certificate must name serverAuth and clientAuth"
    );
  }
  if (checkNames && claimed.length > 0) return refusalOfNames(certificate, claimed, who);
  if (members.some((host) => coversHost(certificate, host))) return undefined;
  const isPeer =
    peerNames === undefined
      ? !checkNames || isIssuedForNode(certificate) || isNumberedLike(certificate, own, members)
      : namesOf(certificate).some((name) => peerNames.some((each) => matches(each, name)));
  if (isPeer) return undefined;
  return (
    `${who}'s certificate is for ${describeNames(certificate)}, which is not known here as the name ` +
    'of a node: if it is one, add the name to tls.peerNames of the node that refuses it'
  );
}

/**
 * Matches `db4.example` among `db1.example` and `db2.example`, if the subject is like this node's.
 */
function isNumberedLike(
  certificate: X509Certificate,
  own: X509Certificate,
  members: readonly string[],
): boolean {
  if (withoutNumbers(subjectLine(certificate)) !== withoutNumbers(subjectLine(own))) return false;
  const series = new Set(members.map((host) => seriesOf(canonicalHost(host))));
  return namesOf(certificate).some((name) => series.has(seriesOf(name)));
}

const withoutNumbers = (text: string): string => text.replace(/\d+/g, '0');

/** Only the part that names the machine may vary: another domain or subnet has other owners. */
function seriesOf(host: string): string {
  return host.replace(isIP(host) === 0 ? /^[^.]*/ : /\d+$/, withoutNumbers);
}

/** A `*` in the pattern stands for any text without a dot. */
function matches(pattern: string, name: string): boolean {
  const parts = canonicalHost(pattern).split('*');
  const literals = parts.map((part) => part.replace(/\W/g, '\\$&'));
  return new RegExp(`^${literals.join('[^.]*')}$`).test(name);
}
