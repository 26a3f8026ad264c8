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

/** The files from which one side of TLS is made: ZooKeeper's stores as they are, or PEM. */
export interface KeyFiles {
  /** Own private key, as a rule with its certificates; without it no certificate is shown. */
  readonly keyStore?: StoreFile | undefined;
  /** Own certificate and its chain, when they are in a file of their own. */
  readonly certificates?: StoreFile | undefined;
  /** Who is trusted; without it, nobody. */
  readonly trustStore?: StoreFile | undefined;
  /** Revocation lists (PEM or DER); with one, every CA of a client's chain needs one. */
  readonly revocationLists?: readonly string[] | undefined;
}

export interface LoadedKeys {
  readonly material: KeyMaterial;
  /** Own and trusted certificates and revocation lists, with the time when each expires. */
  readonly certificates: readonly DatedCertificate[];
}

/**
 * Reads all files of one side of TLS, and checks that they fit each other.
 *
 * @throws KeyFileError which names the file and what to do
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

/** OpenSSL refuses keys and signatures that are too weak when they are used, and not when they are read. */
function checkStrength(material: KeyMaterial, path: string): void {
  try {
    createSecureContext(contextOptions(material));
  } catch (error) {
    const reason = error instanceof Error ? /[^:]*$/.exec(error.message)?.[0] : undefined;
    const advice = 'have it issued anew, with SHA-256 and a key of 2048 bits (RSA) or P-256';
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
    const advice = 'name the file that has the key, or export it together with its certificate';
    throw new KeyFileError(file.path, 'there is no private key in it', advice);
  }
  const all = certificates === undefined ? store : readStore(certificates);
  return { keys, all, path: (certificates ?? file).path };
}

/** The key whose certificate ends last, when there are several. */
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
    const advice = 'add the certificate and its chain, or name the file that has them';
    return new KeyFileError(path, 'there is no certificate in it', advice);
  }
  const advice = 'put the certificate there that was issued for this key';
  return new KeyFileError(path, "its certificate doesn't belong to the private key", advice);
}

function trustedIn(file: StoreFile): readonly X509Certificate[] {
  const { trusted } = readStore(file);
  if (trusted.length > 0) return trusted;
  const advice = 'add the certificate of the CA ("keytool -importcert", or as PEM)';
  throw new KeyFileError(file.path, 'there is no certificate in it that is trusted', advice);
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
    const advice = 'name a file that the CA has published as its CRL (PEM or DER)';
    throw new KeyFileError(path, 'there is no revocation list in it', advice);
  }
}

function dated(
  use: DatedCertificate['use'],
  certificates: readonly X509Certificate[],
  file = '',
): readonly DatedCertificate[] {
  return certificates.map((each) => datedCertificate(use, each, file));
}
