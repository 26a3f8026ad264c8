import { type DerValue, oidOf, partAt, partsOf, readDer } from './der.ts';

/** Java uses keywords only for these attributes (RFC 2253, section 2.3). */
const KEYWORDS: Readonly<Record<string, string>> = {
  '2.5.4.3': 'CN',
  '2.5.4.6': 'C',
  '2.5.4.7': 'L',
  '2.5.4.8': 'ST',
  '2.5.4.9': 'STREET',
  '2.5.4.10': 'O',
  '2.5.4.11': 'OU',
  '0.9.2342.19200300.100.1.1': 'UID',
  '0.9.2342.19200300.100.1.25': 'DC',
};

const LATIN_1 = (bytes: Buffer): string => bytes.toString('latin1');
const decoder =
  (encoding: string) =>
  (bytes: Buffer): string =>
    new TextDecoder(encoding, { ignoreBOM: true }).decode(bytes);

/**
 * Decoders of the string types, by tag. Other values are written as `#` and their bytes. JVMs up to
 * 17.0.15 decoded all of them as UTF-8, which matters for non-ASCII letters.
 */
const TEXTS: ReadonlyMap<number, (bytes: Buffer) => string> = new Map([
  [0x0c, decoder('utf-8')], // UTF8String
  [0x13, LATIN_1], // PrintableString
  [0x14, LATIN_1], // T61String
  [0x16, LATIN_1], // IA5String
  [0x1b, LATIN_1], // GeneralString
  [0x1e, decoder('utf-16be')], // BMPString
]);

/**
 * Returns a certificate's subject exactly as Java's `X500Principal.getName()` formats it. That is
 * the id in `x509` ACLs, and ids are compared as strings.
 *
 * @param certificate in DER, as in `X509Certificate.raw`
 */
export function subjectOf(certificate: Buffer): string {
  return nameText(subjectField(certificate));
}

/** Formats a distinguished name as Java does. */
export const nameText = (name: DerValue): string =>
  partsOf(name).toReversed().map(relativeName).join(',');

const VERSION_TAG = 0xa0;

/** The subject follows the version, serial number, algorithm, issuer and validity. */
export function subjectField(certificate: Buffer): DerValue {
  const body = partAt(readDer(certificate), 0);
  return partAt(body, partAt(body, 0).tag === VERSION_TAG ? 5 : 4);
}

/** A relative name may have several attributes. */
const relativeName = (part: DerValue): string => partsOf(part).map(attribute).join('+');

function attribute(pair: DerValue): string {
  const type = oidOf(partAt(pair, 0));
  const value = partAt(pair, 1);
  const keyword = KEYWORDS[type];
  const text = TEXTS.get(value.tag)?.(value.content);
  if (keyword === undefined || text === undefined) {
    return `${keyword ?? type}=#${value.bytes.toString('hex')}`;
  }
  return `${keyword}=${escaped(text)}`;
}

function escaped(text: string): string {
  return text
    .replace(/[,=+<>#;"\\]/g, '\\$&')
    .replaceAll('\0', '\\00')
    .replace(/^[ \r]+|[ \r]+$/g, (blanks) => blanks.replace(/./gs, '\\$&'));
}
