import { createHash, type KeyObject, randomBytes, sign, X509Certificate } from 'node:crypto';
import { isIP, isIPv4 } from 'node:net';
import { octetsOf, oidOf, partAt, partsOf, readDer, subjectField, TAG } from '@bellwether/basics';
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

/** The contents of a certificate to be issued. */
export interface CertificateRequest {
  readonly kind: 'ca' | 'node' | 'client';
  /** The common name, which is the whole subject. */
  readonly name: string;
  /** Subject alternative names: host names and addresses. */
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
/** SHA-256 signature algorithms by key type. */
const SIGNATURES: Readonly<Record<string, Buffer>> = {
  ec: derSequence(derOid('1.2.840.10045.4.3.2')),
  rsa: derSequence(derOid('1.2.840.113549.1.1.11'), NULL),
};

/** True if the key type is supported for signing. */
export const canSign = ({ asymmetricKeyType }: KeyObject): boolean =>
  SIGNATURES[asymmetricKeyType ?? ''] !== undefined;

/** Issues a self-signed CA certificate. */
export function issueCa(request: CertificateRequest, key: KeyObject): X509Certificate {
  return issue(request, key, nameOf(request.name), keyIdOf(request.publicKey));
}

/** Issues a certificate signed by `issuer` (RFC 5280). */
export function issueCertificate(request: CertificateRequest, issuer: Issuer): X509Certificate {
  const { certificate, key } = issuer;
  const issuerName = subjectField(certificate.raw).bytes;
  return issue(
    request,
    key,
    issuerName,
    writtenKeyId(certificate) ?? keyIdOf(certificate.publicKey),
  );
}

function issue(
  request: CertificateRequest,
  key: KeyObject,
  issuerName: Buffer,
  issuerKeyId: Buffer,
): X509Certificate {
  const algorithm = SIGNATURES[key.asymmetricKeyType ?? ''];
  if (algorithm === undefined)
    throw new TypeError(`cannot sign with key type ${key.asymmetricKeyType}`);
  const body = derSequence(
    derValue(0xa0, derNumber(Buffer.from([2]))),
    derNumber(randomBytes(16)),
    algorithm,
    issuerName,
    derSequence(derTime(request.startMs), derTime(request.endMs)),
    nameOf(request.name),
    request.publicKey.export({ format: 'der', type: 'spki' }),
    derValue(0xa3, derSequence(...extensionsOf(request, issuerKeyId))),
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

function extensionsOf(request: CertificateRequest, issuerKeyId: Buffer): readonly Buffer[] {
  const isCa = request.kind === 'ca';
  const purposes = [...(request.kind === 'node' ? [OID.serverAuth] : []), OID.clientAuth];
  const names = request.hosts.map(alternativeName);
  return [
    critical(OID.basicConstraints, derSequence(...(isCa ? [derTrue] : []))),
    // keyCertSign and cRLSign; digitalSignature.
    critical(
      OID.keyUsage,
      isCa ? derBits(Buffer.from([0x06]), 1) : derBits(Buffer.from([0x80]), 7),
    ),
    extension(OID.subjectKeyId, derOctets(keyIdOf(request.publicKey))),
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

/** SHA-1 of the key's bits (section 4.2.1.2). It only identifies the key, so SHA-1 is safe here. */
function keyIdOf(publicKey: KeyObject): Buffer {
  const info = readDer(publicKey.export({ format: 'der', type: 'spki' }));
  return createHash('sha1').update(partAt(info, 1).content.subarray(1)).digest();
}

/** The key id stored in a CA's certificate, which may have been computed differently. */
function writtenKeyId({ raw }: X509Certificate): Buffer | undefined {
  const last = partsOf(partAt(readDer(raw), 0)).at(-1);
  if (last?.tag !== 0xa3) return undefined;
  const found = partsOf(partAt(last, 0)).find(
    (each) => oidOf(partAt(each, 0)) === OID.subjectKeyId,
  );
  const value = found && partsOf(found).at(-1);
  return value && octetsOf(readDer(octetsOf(value)));
}

/** The 4 or 16 bytes of an IP address. */
function addressBytes(address: string): Buffer {
  if (isIPv4(address)) return Buffer.from(address.split('.').map(Number));
  const [head = '', tail] = address.replace(/%.*/, '').split('::');
  const front = groupsOf(head);
  const back = groupsOf(tail ?? '');
  return Buffer.concat([front, Buffer.alloc(16 - front.length - back.length), back]);
}

/** Groups of two bytes each; the last may be written as an IPv4 address. */
function groupsOf(text: string): Buffer {
  const groups = text.split(':').filter((group) => group !== '');
  return Buffer.concat(
    groups.map((group) =>
      isIPv4(group) ? addressBytes(group) : Buffer.from(group.padStart(4, '0'), 'hex'),
    ),
  );
}
