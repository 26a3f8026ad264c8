import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { type DerValue, partsOf, readDer, TAG, integerOf } from '@bellwether/basics';
import { describeFileError } from '../common/file-errors.ts';
import { shellWord } from '../common/printed-commands.ts';
import { decodeSettings } from '../common/settings-file.ts';
import { JKS_MAGIC, readJks } from './jks.ts';
import { KeyFileError, UnreadableKeyFile } from './key-file-error.ts';
import { isPem, readPem } from './pem.ts';
import { readPkcs12 } from './pkcs12.ts';
import { certificatesInPkcs7, isPkcs7 } from './pkcs7.ts';
import { damaged, openKey, type StoreBytes, type StoreContents } from './store-contents.ts';

/** A key or certificate file from the configuration. */
export interface StoreFile {
  readonly path: string;
  /** Plaintext; needed only for encrypted contents. */
  readonly password?: string | undefined;
  /** A file that contains the password; overrides `password`. */
  readonly passwordPath?: string | undefined;
}

const JCEKS_MAGIC = 0xcececece;
const PKCS12_VERSION = 3;

/**
 * Reads PEM, DER, PKCS7, PKCS12 and JKS. The format is detected from the contents, because
 * `keytool` has written PKCS12 into files named `.jks` since Java 9.
 *
 * @throws KeyFileError
 */
export function readStore(store: StoreFile): StoreContents {
  const bytes = readKeyFile(store.path);
  const { passwordPath } = store;
  return readContents({ file: store.path, bytes, password: passwordOf(store), passwordPath });
}

/** @throws KeyFileError */
export function readKeyFile(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    const advice = 'correct the path in the settings, or let this user read the file';
    throw new UnreadableKeyFile(path, `cannot be read (${describeFileError(error)})`, advice);
  }
}

/** A trailing newline is not part of the password. */
function passwordOf({ password = '', passwordPath }: StoreFile): string {
  if (passwordPath === undefined) return password;
  return decodeSettings(readKeyFile(passwordPath)).replace(/\r?\n$/, '');
}

function readContents(store: StoreBytes): StoreContents {
  const contents = guarded(store.file, () => treeFor(store)(store));
  return { ...contents, openKeys: () => guarded(store.file, contents.openKeys) };
}

/** Reports any unexpected parse error as a damaged file. */
function guarded<T>(file: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof KeyFileError ? error : damaged(file);
  }
}

function treeFor({ file, bytes }: StoreBytes): (store: StoreBytes) => StoreContents {
  if (bytes.length === 0) throw new KeyFileError(file, 'it is empty', 'copy the file again');
  const magic = bytes.length < 4 ? 0 : bytes.readUInt32BE(0);
  if (magic === JKS_MAGIC) return readJks;
  if (magic === JCEKS_MAGIC) throw unsupportedFormat(file, 'JCEKS', '');
  if (isPem(bytes)) return readPem;
  if (bytes[0] !== TAG.sequence) throw unknownFormat(file);
  const [first, second] = partsOf(readDer(bytes));
  if (first?.tag === TAG.integer && integerOf(first) === PKCS12_VERSION) return readPkcs12;
  if (isPkcs7(first)) return readDerPkcs7;
  if (isBcfks(first)) throw unsupportedFormat(file, 'BCFKS', BOUNCY_CASTLE);
  // A key begins with its version, or with an algorithm that is followed by the encrypted bytes.
  const isKey = first?.tag === TAG.integer || second?.tag === TAG.octetString;
  return isKey ? readDerKey : readDerCertificate;
}

/** Bouncy Castle's format begins with an encryption algorithm; a certificate never does. */
function isBcfks(first: DerValue | undefined): boolean {
  const [algorithm] = first?.tag === TAG.sequence ? partsOf(first) : [];
  return algorithm?.tag === TAG.sequence && partsOf(algorithm)[0]?.tag === TAG.oid;
}

/** Java needs an extra jar for BCFKS. */
const BOUNCY_CASTLE =
  ' -providerclass org.bouncycastle.jcajce.provider.BouncyCastleFipsProvider -providerpath bc-fips.jar';

function unsupportedFormat(file: string, format: string, provider: string): KeyFileError {
  const source = `-srckeystore ${shellWord(file)} -srcstoretype ${format}`;
  const target = `-destkeystore ${shellWord(`${file}.p12`)} -deststoretype PKCS12`;
  const advice = `convert it with: keytool -importkeystore ${source} ${target}${provider}`;
  return new KeyFileError(file, `the ${format} format is not supported`, advice);
}

function readDerKey(store: StoreBytes): StoreContents {
  return { certificates: [], trusted: [], openKeys: () => [derKey(store)] };
}

/** The field after the version tells the three plaintext encodings apart. */
function derKey(store: StoreBytes): KeyObject {
  const value = readDer(store.bytes);
  const [first, second] = partsOf(value);
  if (first?.tag !== TAG.integer) return openKey(value, store);
  const traditional = second?.tag === TAG.integer ? 'pkcs1' : 'sec1';
  const type = second?.tag === TAG.sequence ? 'pkcs8' : traditional;
  return createPrivateKey({ key: value.bytes, format: 'der', type });
}

function readDerCertificate({ file, bytes }: StoreBytes): StoreContents {
  try {
    const certificates = [new X509Certificate(bytes)];
    return { certificates, trusted: certificates, openKeys: () => [] };
  } catch {
    throw unknownFormat(file);
  }
}

function readDerPkcs7({ file, bytes }: StoreBytes): StoreContents {
  const certificates = certificatesInPkcs7(readDer(bytes), file);
  return { certificates, trusted: certificates, openKeys: () => [] };
}

function unknownFormat(file: string): KeyFileError {
  return new KeyFileError(file, 'unknown format', 'use PEM, PKCS12 or JKS');
}
