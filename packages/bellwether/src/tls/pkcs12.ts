import { createHmac, createPrivateKey, type KeyObject, timingSafeEqual } from 'node:crypto';
import { type DerValue, octetsOf, oidOf, partAt, partsOf, readDer } from '@bellwether/basics';
import { KeyFileError } from './key-file-error.ts';
import { decryptByPassword, derivePkcs12, iterationsOf, UnknownCipher } from './password-cipher.ts';
import {
  certificateFrom,
  openKey,
  ownKeyPassword,
  type StoreBytes,
  type StoreContents,
  wrongPassword,
} from './store-contents.ts';

const DATA = '1.2.840.113549.1.7.1';
const ENCRYPTED_DATA = '1.2.840.113549.1.7.6';
const KEY_BAG = '1.2.840.113549.1.12.10.1.1';
const ENCRYPTED_KEY_BAG = '1.2.840.113549.1.12.10.1.2';
const CERTIFICATE_BAG = '1.2.840.113549.1.12.10.1.3';
const NESTED_BAGS = '1.2.840.113549.1.12.10.1.6';
const LOCAL_KEY_ID = '1.2.840.113549.1.9.21';
/** The attribute with which Java marks trusted certificates. */
const TRUSTED_KEY_USAGE = '2.16.840.1.113894.746875.1.1';

/** The supported MAC hashes. With any other, only decryption detects a wrong password. */
const HASHES: Readonly<Record<string, string>> = {
  '1.3.14.3.2.26': 'sha1',
  '2.16.840.1.101.3.4.2.4': 'sha224',
  '2.16.840.1.101.3.4.2.1': 'sha256',
  '2.16.840.1.101.3.4.2.2': 'sha384',
  '2.16.840.1.101.3.4.2.3': 'sha512',
};

interface Bag {
  readonly type: string;
  readonly value: DerValue;
  /** Values by OID. */
  readonly attributes: ReadonlyMap<string, DerValue>;
}

/** Reads a PKCS12 file (RFC 7292): what `keytool` writes since Java 9, and `openssl pkcs12`. */
export function readPkcs12(store: StoreBytes): StoreContents {
  const file = readDer(store.bytes);
  if (oidOf(partAt(file, 1, 0)) !== DATA) {
    const advice = 'recreate it with "openssl pkcs12 -export"';
    throw new KeyFileError(
      store.file,
      'it is protected by a signature instead of a password',
      advice,
    );
  }
  const contents = octetsOf(partAt(file, 1, 1, 0));
  const parts = partsOf(readDer(contents));
  const bags = parts.flatMap((part) => readBags(part, store));
  const mac = partsOf(file)[2];
  // Successful decryption already proves the password, and the MAC would take ten times as long.
  const isProven = parts.some(isEncrypted);
  if (mac !== undefined && !isProven) checkMac(mac, contents, store);
  const isChecked = isProven || (mac !== undefined && oidOf(partAt(mac, 0, 0, 0)) in HASHES);
  return contentsOf(bags, store, isChecked ? otherKeyPassword : wrongPassword);
}

const otherKeyPassword = (store: StoreBytes): KeyFileError =>
  ownKeyPassword(store, 'export it again with one password for both');

function checkMac(mac: DerValue, contents: Buffer, store: StoreBytes): void {
  const hash = HASHES[oidOf(partAt(mac, 0, 0, 0))];
  if (hash === undefined) return;
  const expected = octetsOf(partAt(mac, 0, 1));
  const [, salt, iterations] = partsOf(mac);
  const key = derivePkcs12({
    hash,
    purpose: 'mac',
    password: store.password,
    salt: salt === undefined ? Buffer.alloc(0) : octetsOf(salt),
    iterations: iterations === undefined ? 1 : iterationsOf(iterations),
    bytes: expected.length,
  });
  const found = createHmac(hash, key).update(contents).digest();
  if (found.length !== expected.length || !timingSafeEqual(found, expected)) {
    throw wrongPassword(store);
  }
}

const isEncrypted = (part: DerValue): boolean => oidOf(partAt(part, 0)) === ENCRYPTED_DATA;

/** Each part of the file holds several bags, in plaintext or encrypted together. */
function readBags(part: DerValue, store: StoreBytes): readonly Bag[] {
  if (!isEncrypted(part)) return bagsIn(octetsOf(partAt(part, 1, 0)));
  const encrypted = partAt(part, 1, 0, 1);
  const data = octetsOf(partAt(encrypted, 2));
  try {
    return bagsIn(decryptByPassword(partAt(encrypted, 1), data, store.password));
  } catch (error) {
    if (!(error instanceof UnknownCipher)) throw wrongPassword(store);
    const what = `it is encrypted with an unsupported algorithm (${error.message})`;
    throw new KeyFileError(store.file, what, 'recreate it with "openssl pkcs12 -export"');
  }
}

function bagsIn(bytes: Buffer): readonly Bag[] {
  return partsOf(readDer(bytes)).flatMap((bag) => {
    const type = oidOf(partAt(bag, 0));
    const value = partAt(bag, 1, 0);
    if (type === NESTED_BAGS) return bagsIn(value.bytes);
    const attributes = (partsOf(bag)[2] ? partsOf(partAt(bag, 2)) : []).map(
      (attribute) => [oidOf(partAt(attribute, 0)), partAt(attribute, 1)] as const,
    );
    return [{ type, value, attributes: new Map(attributes) }];
  });
}

function contentsOf(
  bags: readonly Bag[],
  store: StoreBytes,
  locked: typeof wrongPassword,
): StoreContents {
  const keys = bags.filter(({ type }) => type === KEY_BAG || type === ENCRYPTED_KEY_BAG);
  const found = bags
    .filter(({ type }) => type === CERTIFICATE_BAG)
    .map((bag) => ({
      certificate: certificateFrom(octetsOf(partAt(bag.value, 1, 0)), store.file),
      isTrusted: bag.attributes.has(TRUSTED_KEY_USAGE) || isOfKey(bag, keys),
    }));
  const certificates = found.map(({ certificate }) => certificate);
  const trusted = found.filter(({ isTrusted }) => isTrusted).map((each) => each.certificate);
  return {
    certificates,
    // OpenSSL marks none as trusted, but in a file without keys they can have no other purpose.
    trusted: keys.length === 0 ? certificates : trusted,
    openKeys: () => keys.map((bag) => keyOf(bag, store, locked)),
  };
}

/** Java also trusts a key's own certificate, but not the rest of its chain. */
function isOfKey({ attributes }: Bag, keys: readonly Bag[]): boolean {
  const id = attributes.get(LOCAL_KEY_ID);
  if (id === undefined) return false;
  return keys.some((key) => key.attributes.get(LOCAL_KEY_ID)?.bytes.equals(id.bytes) === true);
}

function keyOf({ type, value }: Bag, store: StoreBytes, locked: typeof wrongPassword): KeyObject {
  if (type === ENCRYPTED_KEY_BAG) return openKey(value, store, locked);
  return createPrivateKey({ key: value.bytes, format: 'der', type: 'pkcs8' });
}
