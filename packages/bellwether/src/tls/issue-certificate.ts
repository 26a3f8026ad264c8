import { createHash, type KeyObject, randomBytes, sign, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { octetsOf, oidOf, partAt, partsOf, readDer, subjectField, TAG } from '@bellwether/basics';
import { addressBytes } from './address-bytes.ts';
import {
  derBits,
  derNumber,
  derOctets,
  derOid,
  derSequence,
  derTime,
  derTrue,
  derValue,
} from './der-writer.ts';

/** What a certificate is to say. */
export interface CertificateWish {
  readonly kind: 'ca' | 'node' | 'client';
  /** Common name: the whole subject. */
  readonly name: string;
  /** Host names and addresses under which it is reached. */
  readonly hosts: readonly string[];
  readonly publicKey: KeyObject;
  readonly startMs: number;
  readonly endMs: number;
}

export interface Issuer {
  readonly certificate: X509Certificate;
  readonly key: KeyObject;
}

const OID = {
  commonName: '2.5.4.3',
  subjectKeyId: '2.5.29.14',
  keyUsage: '2.5.29.15',
  alternativeNames: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  authorityKeyId: '2.5.29.35',
  extendedKeyUsage: '2.5.29.37',
  serverAuth: '1.3.6.1.5.5.7.3.1',
  clientAuth: '1.3.6.1.5.5.7.3.2',
} as const;

const NULL = derValue(TAG.null);
/** Signatures with SHA-256, by the kind of the key. */
const SIGNATURES: Readonly<Record<string, Buffer>> = {
  ec: derSequence(derOid('1.2.840.10045.4.3.2')),
  rsa: derSequence(derOid('1.2.840.113549.1.1.11'), NULL),
};

/** Whether certificates can be signed by this key here. */
export const canSign = ({ asymmetricKeyType }: KeyObject): boolean =>
  SIGNATURES[asymmetricKeyType ?? ''] !== undefined;

/** A CA's own certificate, signed by itself. */
export function issueCa(wish: CertificateWish, key: KeyObject): X509Certificate {
  return issue(wish, key, nameOf(wish.name), keyIdOf(wish.publicKey));
}

/** A certificate that `issuer` vouches for (RFC 5280). */
export function issueCertificate(wish: CertificateWish, issuer: Issuer): X509Certificate {
  const { certificate, key } = issuer;
  const issuerName = subjectField(certificate.raw).bytes;
  return issue(wish, key, issuerName, writtenKeyId(certificate) ?? keyIdOf(certificate.publicKey));
}

function issue(
  wish: CertificateWish,
  key: KeyObject,
  issuerName: Buffer,
  issuerKeyId: Buffer,
): X509Certificate {
  const algorithm = SIGNATURES[key.asymmetricKeyType ?? ''];
  if (algorithm === undefined) throw new TypeError(`no signature by ${key.asymmetricKeyType}`);
  const body = derSequence(
    derValue(0xa0, derNumber(Buffer.from([2]))),
    derNumber(randomBytes(16)),
    algorithm,
    issuerName,
    derSequence(derTime(wish.startMs), derTime(wish.endMs)),
    nameOf(wish.name),
    wish.publicKey.export({ format: 'der', type: 'spki' }),
    derValue(0xa3, derSequence(...extensionsOf(wish, issuerKeyId))),
  );
  return new X509Certificate(derSequence(body, algorithm, derBits(sign('sha256', body, key))));
}

const nameOf = (commonName: string): Buffer =>
  derSequence(
    derValue(
      TAG.set,
      derSequence(derOid(OID.commonName), derValue(TAG.utf8String, Buffer.from(commonName))),
    ),
  );

function extensionsOf(wish: CertificateWish, issuerKeyId: Buffer): readonly Buffer[] {
  const isCa = wish.kind === 'ca';
  const purposes = [...(wish.kind === 'node' ? [OID.serverAuth] : []), OID.clientAuth];
  const names = wish.hosts.map(alternativeName);
  return [
    critical(OID.basicConstraints, derSequence(...(isCa ? [derTrue] : []))),
    // keyCertSign and cRLSign; digitalSignature.
    critical(
      OID.keyUsage,
      isCa ? derBits(Buffer.from([0x06]), 1) : derBits(Buffer.from([0x80]), 7),
    ),
    extension(OID.subjectKeyId, derOctets(keyIdOf(wish.publicKey))),
    extension(OID.authorityKeyId, derSequence(derValue(0x80, issuerKeyId))),
    ...(isCa ? [] : [extension(OID.extendedKeyUsage, derSequence(...purposes.map(derOid)))]),
    ...(names.length === 0 ? [] : [extension(OID.alternativeNames, derSequence(...names))]),
  ];
}

const extension = (id: string, value: Buffer): Buffer => derSequence(derOid(id), derOctets(value));
const critical = (id: string, value: Buffer): Buffer =>
  derSequence(derOid(id), derTrue, derOctets(value));

/** A name in a certificate has no trailing dot (RFC 5280, section 4.2.1.6). */
const alternativeName = (host: string): Buffer =>
  isIP(host) === 0
    ? derValue(0x82, Buffer.from(host.replace(/\.$/, '')))
    : derValue(0x87, addressBytes(host));

/** SHA-1 of the key's bits (section 4.2.1.2): a name for it, not a protection. */
function keyIdOf(publicKey: KeyObject): Buffer {
  const info = readDer(publicKey.export({ format: 'der', type: 'spki' }));
  return createHash('sha1').update(partAt(info, 1).content.subarray(1)).digest();
}

/** The id that a CA gave its key, which may be made in another way. */
function writtenKeyId({ raw }: X509Certificate): Buffer | undefined {
  const last = partsOf(partAt(readDer(raw), 0)).at(-1);
  if (last?.tag !== 0xa3) return undefined;
  const found = partsOf(partAt(last, 0)).find(
    (each) => oidOf(partAt(each, 0)) === OID.subjectKeyId,
  );
  const value = found && partsOf(found).at(-1);
  return value && octetsOf(readDer(octetsOf(value)));
}
