import { createHash, createPrivateKey, type KeyObject, type X509Certificate } from 'node:crypto';
import { octetsOf, oidOf, partAt, readDer } from '@bellwether/basics';
import {
  certificateFrom,
  type StoreBytes,
  type StoreContents,
  wrongPassword,
} from './store-contents.ts';

export const JKS_MAGIC = 0xfeedfeed;
/** Behind the password, in the seal of every file. */
const SALT_OF_SEAL = 'Mighty Aphrodite';
const HASH_BYTES = 20;
const KEY_ENTRY = 1;
const CERTIFICATE_ENTRY = 2;
/** Java's own protection of keys, the only one in JKS. */
const KEY_PROTECTOR = '1.3.6.1.4.1.42.2.17.1.1';

/**
 * Reads Java's own format, written by `keytool` up to Java 8: a header of a magic number, a version
 * and a count; the entries; a SHA-1 of the password and all of it.
 */
export function readJks(store: StoreBytes): StoreContents {
  checkSeal(store);
  const reader = new JksReader(store.bytes.subarray(0, -HASH_BYTES));
  reader.number();
  const version = reader.number();
  const count = reader.number();
  const keys: Buffer[] = [];
  const certificates: X509Certificate[] = [];
  const trusted: X509Certificate[] = [];
  const readCertificate = (): X509Certificate => {
    if (version === 2) reader.text();
    return certificateFrom(reader.block(), store.file);
  };
  for (let entry = 0; entry < count; entry++) {
    const type = reader.number();
    if (type !== KEY_ENTRY && type !== CERTIFICATE_ENTRY) throw new RangeError('entry');
    reader.text();
    reader.skipDate();
    if (type === KEY_ENTRY) keys.push(reader.block());
    const length = type === KEY_ENTRY ? reader.number() : 1;
    const chain = Array.from({ length }, readCertificate);
    certificates.push(...chain);
    trusted.push(...chain.slice(0, 1));
  }
  return { certificates, trusted, openKeys: () => keys.map((key) => openJksKey(key, store)) };
}

/** Without a password nobody can check the seal; certificates are in clear, as for Java. */
function checkSeal(store: StoreBytes): void {
  if (store.password === '') return;
  const hash = createHash('sha1').update(utf16(store.password)).update(SALT_OF_SEAL);
  const found = hash.update(store.bytes.subarray(0, -HASH_BYTES)).digest();
  if (!found.equals(store.bytes.subarray(-HASH_BYTES))) throw wrongPassword(store);
}

/** A chain of SHA-1 over the password, begun by a salt, is laid over the key; a SHA-1 ends it. */
function openJksKey(entry: Buffer, store: StoreBytes): KeyObject {
  const info = readDer(entry);
  if (oidOf(partAt(info, 0, 0)) !== KEY_PROTECTOR) throw wrongPassword(store);
  const data = octetsOf(partAt(info, 1));
  const password = utf16(store.password);
  const text = Buffer.from(data.subarray(HASH_BYTES, -HASH_BYTES));
  let mask = data.subarray(0, HASH_BYTES);
  for (let at = 0; at < text.length; at++) {
    if (at % HASH_BYTES === 0) mask = createHash('sha1').update(password).update(mask).digest();
    text[at] = (text[at] ?? 0) ^ (mask[at % HASH_BYTES] ?? 0);
  }
  const check = createHash('sha1').update(password).update(text).digest();
  if (!check.equals(data.subarray(-HASH_BYTES))) throw wrongPassword(store);
  return createPrivateKey({ key: text, format: 'der', type: 'pkcs8' });
}

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16();

/** Java's DataInputStream: numbers with the high byte first. Throws a RangeError at the end. */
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

  /** A name; nobody needs it here. */
  text(): void {
    const length = this.#bytes.readUInt16BE(this.#at);
    this.#at += 2 + length;
  }

  skipDate(): void {
    this.#at += 8;
  }

  /** Bytes behind their number. */
  block(): Buffer {
    const length = this.number();
    const end = this.#at + length;
    if (end > this.#bytes.length) throw new RangeError('the end');
    const block = this.#bytes.subarray(this.#at, end);
    this.#at = end;
    return block;
  }
}
