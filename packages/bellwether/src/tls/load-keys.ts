import type { KeyObject, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import {
  chainOf,
  contextOptions,
  datedCertificate,
  type DatedCertificate,
  datedList,
  endMsOf,
  type KeyMaterial,
} from '@bellwether/basics';
import { KeyFileError } from './key-file-error.ts';
import { readKeyFile, readStore, type StoreFile } from './key-store.ts';
import { pemBlocks, pemText } from './pem.ts';
import type { StoreContents } from './store-contents.ts';

/** The key and certificate files for one TLS endpoint: ZooKeeper's stores, or PEM. */
export interface KeyFiles {
  /** The private key, usually with its certificates. Without it, no certificate is presented. */
  readonly keyStore?: StoreFile | undefined;
  /** The certificate and its chain, if they are in a separate file. */
  readonly certificates?: StoreFile | undefined;
  /** The trusted certificates. Without it, none are trusted. */
  readonly trustStore?: StoreFile | undefined;
  /** Revocation lists (PEM or DER). If there are any, every CA in a client's chain needs one. */
  readonly revocationLists?: readonly string[] | undefined;
}

export interface LoadedKeys {
  readonly material: KeyMaterial;
  /** Own and trusted certificates and revocation lists, with the time when each expires. */
  readonly certificates: readonly DatedCertificate[];
}

/**
 * Loads the files, and checks that they match each other.
 *
 * @throws KeyFileError
 */
export function loadKeys(files: KeyFiles): LoadedKeys {
  const store = files.keyStore && openKeyStore(files.keyStore, files.certificates);
  const trusted = files.trustStore === undefined ? [] : trustedIn(files.trustStore);
  const own = store && ownKey(store, trusted);
  const lists = (files.revocationLists ?? []).map((path) => ({ path, texts: listsIn(path) }));
  const material = {
    key: own?.key.export({ format: 'pem', type: 'pkcs8' }).toString(),
    cert: own?.chain.map(String).join(''),
    ca: trusted.map(String),
    crl: lists.flatMap(({ texts }) => texts),
  };
  if (files.keyStore !== undefined) checkStrength(material, files.keyStore.path);
  return {
    material,
    certificates: [
      ...dated('own', own?.chain ?? [], (files.certificates ?? files.keyStore)?.path),
      ...dated('trusted', trusted, files.trustStore?.path),
      ...lists.flatMap(({ path, texts }) => texts.flatMap((text) => datedList(text, path))),
    ],
  };
}

/** OpenSSL rejects weak keys and signatures only when they are used, so try them now. */
function checkStrength(material: KeyMaterial, path: string): void {
  try {
    createSecureContext(contextOptions(material));
  } catch (error) {
    const reason = error instanceof Error ? /[^:]*$/.exec(error.message)?.[0] : undefined;
    const advice = 'reissue it with SHA-256 and a 2048-bit RSA or P-256 key';
    throw new KeyFileError(
      path,
      `its certificate can't be used (${reason ?? 'no reason'})`,
      advice,
    );
  }
}

interface OwnKey {
  readonly key: KeyObject;
  readonly chain: readonly X509Certificate[];
}

interface KeyStore {
  readonly keys: readonly KeyObject[];
  /** The file with their certificates, and its contents. */
  readonly path: string;
  readonly all: StoreContents;
}

function openKeyStore(file: StoreFile, certificates: StoreFile | undefined): KeyStore {
  const store = readStore(file);
  const keys = store.openKeys();
  if (keys.length === 0) {
    const advice = 'specify the file with the key, or export the key together with its certificate';
    throw new KeyFileError(file.path, 'it contains no private key', advice);
  }
  const all = certificates === undefined ? store : readStore(certificates);
  return { keys, all, path: (certificates ?? file).path };
}

/** Of several keys, picks the one whose certificate expires last. */
function ownKey({ keys, all, path }: KeyStore, trusted: readonly X509Certificate[]): OwnKey {
  const [own] = keys
    .map((key) => ({ key, chain: chainOf(key, all.certificates, trusted) }))
    .filter(({ chain }) => chain.length > 0)
    .sort((a, b) => endOf(b) - endOf(a));
  if (own === undefined) throw noCertificate(path, all);
  return own;
}

const endOf = ({ chain: [first] }: OwnKey): number => (first === undefined ? 0 : endMsOf(first));

function noCertificate(path: string, { certificates }: StoreContents): KeyFileError {
  if (certificates.length === 0) {
    const advice = 'add the certificate and its chain, or specify the file with them';
    return new KeyFileError(path, 'it contains no certificate', advice);
  }
  const advice = 'use the certificate that was issued for this key';
  return new KeyFileError(path, 'the certificate does not match the private key', advice);
}

function trustedIn(file: StoreFile): readonly X509Certificate[] {
  const { trusted } = readStore(file);
  if (trusted.length > 0) return trusted;
  const advice = 'add the certificate of the CA ("keytool -importcert", or as PEM)';
  throw new KeyFileError(file.path, 'it contains no trusted certificate', advice);
}

function listsIn(path: string): readonly string[] {
  const bytes = readKeyFile(path);
  const blocks = pemBlocks(bytes).filter(({ label }) => label === 'X509 CRL');
  const lists = blocks.length === 0 ? [bytes] : blocks.map(({ der }) => der);
  const texts = lists.map((der) => pemText('X509 CRL', der));
  try {
    createSecureContext({ crl: texts });
    return texts;
  } catch {
    const advice = 'use the CRL file published by the CA (PEM or DER)';
    throw new KeyFileError(path, 'it contains no revocation list', advice);
  }
}

function dated(
  use: DatedCertificate['use'],
  certificates: readonly X509Certificate[],
  file = '',
): readonly DatedCertificate[] {
  return certificates.map((each) => datedCertificate(use, each, file));
}
