import { createHash, createPrivateKey, type KeyObject, type X509Certificate } from 'node:crypto';
import { octetsOf, oidOf, partAt, readDer } from '@bellwether/basics';
import { shellWord } from '../common/printed-commands.ts';
import {
  certificateFrom,
  damaged,
  ownKeyPassword,
  type StoreBytes,
  type StoreContents,
  wrongPassword,
} from './store-contents.ts';

export const JKS_MAGIC = 0xfeedfeed;
/** Follows the password in the integrity hash of every file. */
const INTEGRITY_SALT = 'Mighty Aphrodite';
const HASH_BYTES = 20;
const KEY_ENTRY = 1;
const CERTIFICATE_ENTRY = 2;
/** Sun's proprietary key protection, the only one in JKS. */
const KEY_PROTECTOR = '1.3.6.1.4.1.42.2.17.1.1';

interface KeyEntry {
  readonly alias: string;
  readonly bytes: Buffer;
}

/**
 * Reads Java's JKS format, the default of `keytool` up to Java 8: magic number, version, entry
 * count, the entries, and a SHA-1 over the password and all of these.
 */
export function readJks(store: StoreBytes): StoreContents {
  checkIntegrity(store);
  const reader = new JksReader(store.bytes.subarray(0, -HASH_BYTES));
  reader.number();
  const version = reader.number();
  const count = reader.number();
  const keys: KeyEntry[] = [];
  const certificates: X509Certificate[] = [];
  const trusted: X509Certificate[] = [];
  const readCertificate = (): X509Certificate => {
    if (version === 2) reader.text();
    return certificateFrom(reader.block(), store.file);
  };
  for (let entry = 0; entry < count; entry++) {
    const type = reader.number();
    if (type !== KEY_ENTRY && type !== CERTIFICATE_ENTRY) throw new RangeError('entry');
    const alias = reader.text();
    reader.skipDate();
    if (type === KEY_ENTRY) keys.push({ alias, bytes: reader.block() });
    const length = type === KEY_ENTRY ? reader.number() : 1;
    const chain = Array.from({ length }, readCertificate);
    certificates.push(...chain);
    trusted.push(...chain.slice(0, 1));
  }
  return { certificates, trusted, openKeys: () => keys.map((key) => openJksKey(key, store)) };
}

/** The integrity check needs the password. As in Java, certificates can be read without one. */
function checkIntegrity(store: StoreBytes): void {
  if (store.password === '') return;
  const hash = createHash('sha1').update(utf16(store.password)).update(INTEGRITY_SALT);
  const found = hash.update(store.bytes.subarray(0, -HASH_BYTES)).digest();
  if (!found.equals(store.bytes.subarray(-HASH_BYTES))) throw wrongPassword(store);
}

/**
 * The key is XORed with a chain of SHA-1 hashes of password and salt, and followed by a SHA-1
 * checksum.
 */
function openJksKey({ alias, bytes }: KeyEntry, store: StoreBytes): KeyObject {
  const info = readDer(bytes);
  if (oidOf(partAt(info, 0, 0)) !== KEY_PROTECTOR) throw damaged(store.file);
  const data = octetsOf(partAt(info, 1));
  const password = utf16(store.password);
  const text = Buffer.from(data.subarray(HASH_BYTES, -HASH_BYTES));
  let mask = data.subarray(0, HASH_BYTES);
  for (let at = 0; at < text.length; at++) {
    if (at % HASH_BYTES === 0) mask = createHash('sha1').update(password).update(mask).digest();
    text[at] = (text[at] ?? 0) ^ (mask[at % HASH_BYTES] ?? 0);
  }
  const check = createHash('sha1').update(password).update(text).digest();
  if (!check.equals(data.subarray(-HASH_BYTES))) {
    if (store.password === '') throw wrongPassword(store);
    const entry = `-keystore ${shellWord(store.file)} -alias ${shellWord(alias)}`;
    throw ownKeyPassword(
      store,
      `give the key the store's password with: keytool -keypasswd ${entry}`,
    );
  }
  return createPrivateKey({ key: text, format: 'der', type: 'pkcs8' });
}

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16();

/** Reads like Java's DataInputStream, big-endian. Throws a RangeError past the end. */
class JksReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  number(): number {
    const number = this.#bytes.readUInt32BE(this.#at);
    this.#at += 4;
    return number;
  }

  text(): string {
    const length = this.#bytes.readUInt16BE(this.#at);
    this.#at += 2 + length;
    return this.#bytes.toString('utf8', this.#at - length, this.#at);
  }

  skipDate(): void {
    this.#at += 8;
  }

  /** Reads length-prefixed bytes. */
  block(): Buffer {
    const length = this.number();
    const end = this.#at + length;
    if (end > this.#bytes.length) throw new RangeError('the end');
    const block = this.#bytes.subarray(this.#at, end);
    this.#at = end;
    return block;
  }
}
