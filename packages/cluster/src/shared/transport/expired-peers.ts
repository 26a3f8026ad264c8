/*
 * Nodes whose certificates have expired keep their open connections. A replacement with a new
 * certificate has to connect to them, or a rollout cannot begin. OpenSSL reports only the last
 * fault of a chain, so an expiry may hide any other: an exception cannot rely on the chain.
 */
import type { X509Certificate } from 'node:crypto';
import {
  certificatesIn,
  endMsOf,
  type Given,
  isIssuedBy,
  isRevoked,
  type KeyMaterial,
  realTime,
} from '@bellwether/basics';

/** Lists the SHA-256 fingerprints of the expired certificates that this node accepts from peers. */
const VARIABLE = 'BELLWETHER_EXPIRED_PEERS';

const hasExpired = (certificate: X509Certificate): boolean =>
  endMsOf(certificate) < realTime.wallMs();

const plainHex = (fingerprint: string): string => fingerprint.replaceAll(':', '').toLowerCase();

/** The exceptions to the rule that a peer's certificate must not have expired. */
export class ExpiredPeers {
  readonly #listed = (process.env[VARIABLE] ?? '').split(/[\s,]+/).map(plainHex);
  readonly #own: X509Certificate;
  readonly #material: Given<KeyMaterial>;

  constructor(own: X509Certificate, material: Given<KeyMaterial>) {
    this.#own = own;
    this.#material = material;
  }

  /** @param certificate the peer has proved that it holds its key */
  accepts(certificate: X509Certificate): boolean {
    const isListed = this.#listed.includes(plainHex(certificate.fingerprint256));
    if (!hasExpired(certificate) || !(isListed || this.#renews(certificate))) return false;
    return !this.#isRevoked(certificate);
  }

  /** The remedy for a refusal. Names only a certificate that one of this node's CAs has signed. */
  adviceFor(certificate: X509Certificate): string | undefined {
    if (!hasExpired(certificate) || hasExpired(this.#own)) return undefined;
    const { ca = [], cert = '' } = this.#material;
    const issuers = [...ca, cert].flatMap(certificatesIn).filter((each) => each.ca);
    const isSigned = issuers.some((issuer) => isIssuedBy(certificate, issuer));
    if (!isSigned || this.#isRevoked(certificate)) return undefined;
    const setting = `${VARIABLE}=${plainHex(certificate.fingerprint256)}`;
    return `or, if it is a node of this cluster that a rollout will replace, give the new nodes ${setting}`;
  }

  /** Such a peer could also present this node's certificate, so it gains nothing by its own. */
  #renews(certificate: X509Certificate): boolean {
    const own = this.#own;
    return (
      certificate.publicKey.equals(own.publicKey) &&
      certificate.subject === own.subject &&
      certificate.subjectAltName === own.subjectAltName &&
      !hasExpired(own) &&
      !this.#isRevoked(own)
    );
  }

  #isRevoked(certificate: X509Certificate): boolean {
    return isRevoked(certificate, this.#material.crl ?? []);
  }
}
