import { createDecipheriv, createHash, pbkdf2Sync } from 'node:crypto';
import { type DerValue, octetsOf, oidOf, partAt, partsOf, integerOf } from '@bellwether/basics';
import { decryptRc2 } from './rc2.ts';

/** An encryption algorithm that neither Node.js nor this file supports. */
export class UnknownCipher extends Error {
  override readonly name = 'UnknownCipher';
}

/** The key derivation purposes of RFC 7292, appendix B.3. */
const PURPOSE = { key: 1, iv: 2, mac: 3 } as const;

interface OldCipher {
  readonly name: 'des-ede3-cbc' | 'des-ede-cbc' | 'rc2';
  readonly keyBytes: number;
}

/**
 * The algorithms of RFC 7292, appendix C, used by `keytool` of Java 8 and `openssl pkcs12 -legacy`.
 */
const OLD_CIPHERS: Readonly<Record<string, OldCipher>> = {
  '1.2.840.113549.1.12.1.3': { name: 'des-ede3-cbc', keyBytes: 24 },
  '1.2.840.113549.1.12.1.4': { name: 'des-ede-cbc', keyBytes: 16 },
  '1.2.840.113549.1.12.1.5': { name: 'rc2', keyBytes: 16 },
  '1.2.840.113549.1.12.1.6': { name: 'rc2', keyBytes: 5 },
};

/** PKCS #5 version 2, which current tools use. */
const PBES2 = '1.2.840.113549.1.5.13';
const PBKDF2 = '1.2.840.113549.1.5.12';
const CIPHERS: Readonly<Record<string, readonly [name: string, keyBytes: number]>> = {
  '1.2.840.113549.3.7': ['des-ede3-cbc', 24],
  '2.16.840.1.101.3.4.1.2': ['aes-128-cbc', 16],
  '2.16.840.1.101.3.4.1.22': ['aes-192-cbc', 24],
  '2.16.840.1.101.3.4.1.42': ['aes-256-cbc', 32],
};
const HMACS: Readonly<Record<string, string>> = {
  '1.2.840.113549.2.7': 'sha1',
  '1.2.840.113549.2.8': 'sha224',
  '1.2.840.113549.2.9': 'sha256',
  '1.2.840.113549.2.10': 'sha384',
  '1.2.840.113549.2.11': 'sha512',
};

/** Java's limit. A file must not keep a server busy for hours. */
const ITERATIONS_MAX = 5_000_000;

/**
 * Decrypts password-protected data.
 *
 * @param algorithm an AlgorithmIdentifier, including the salt
 * @throws UnknownCipher; any other error means that the password is wrong
 */
export function decryptByPassword(algorithm: DerValue, data: Buffer, password: string): Buffer {
  const method = oidOf(partAt(algorithm, 0));
  if (method === PBES2) return decryptPbes2(partAt(algorithm, 1), data, password);
  const old = OLD_CIPHERS[method];
  if (old === undefined) throw new UnknownCipher(method);
  const salt = octetsOf(partAt(algorithm, 1, 0));
  const iterations = iterationsOf(partAt(algorithm, 1, 1));
  const derive = (purpose: keyof typeof PURPOSE, bytes: number): Buffer =>
    derivePkcs12({ hash: 'sha1', purpose, password, salt, iterations, bytes });
  const key = derive('key', old.keyBytes);
  const iv = derive('iv', 8);
  return old.name === 'rc2' ? decryptRc2(data, key, iv) : decrypt(old.name, key, iv, data);
}

function decryptPbes2(parameters: DerValue, data: Buffer, password: string): Buffer {
  const derivation = partAt(parameters, 0);
  const cipher = CIPHERS[oidOf(partAt(parameters, 1, 0))];
  // An optional key length may come between the iteration count and the hash.
  const hashName = partsOf(partAt(derivation, 1))
    .slice(2)
    .find(({ tag }) => tag === 0x30);
  const hash = hashName === undefined ? 'sha1' : HMACS[oidOf(partAt(hashName, 0))];
  if (oidOf(partAt(derivation, 0)) !== PBKDF2 || cipher === undefined || hash === undefined) {
    throw new UnknownCipher(oidOf(partAt(parameters, 1, 0)));
  }
  const salt = octetsOf(partAt(derivation, 1, 0));
  const iterations = iterationsOf(partAt(derivation, 1, 1));
  const [name, keyBytes] = cipher;
  const key = pbkdf2Sync(password, salt, iterations, keyBytes, hash);
  return decrypt(name, key, octetsOf(partAt(parameters, 1, 1)), data);
}

function decrypt(cipher: string, key: Buffer, iv: Buffer, data: Buffer): Buffer {
  const decipher = createDecipheriv(cipher, key, iv);
  return Buffer.concat([decipher.update(data), decipher.final()]);
}

export function iterationsOf(value: DerValue): number {
  const iterations = integerOf(value);
  if (iterations < 1 || iterations > ITERATIONS_MAX) throw new RangeError('iterations');
  return iterations;
}

interface Derivation {
  readonly hash: string;
  readonly purpose: keyof typeof PURPOSE;
  readonly password: string;
  readonly salt: Buffer;
  readonly iterations: number;
  /** The number of bytes to derive. */
  readonly bytes: number;
}

/** RFC 7292, appendix B.2, whose variable names are used here. */
export function derivePkcs12(derivation: Derivation): Buffer {
  const { hash, purpose, password, salt, iterations, bytes } = derivation;
  const blockBytes = ['sha384', 'sha512'].includes(hash) ? 128 : 64;
  const d = Buffer.alloc(blockBytes, PURPOSE[purpose]);
  // The password is zero-terminated big-endian UTF-16.
  const text = Buffer.from(`${password}\0`, 'utf16le').swap16();
  const i = Buffer.concat([filled(salt, blockBytes), filled(text, blockBytes)]);
  const found: Buffer[] = [];
  for (let length = 0; length < bytes; length += found.at(-1)?.length ?? 0) {
    let a = createHash(hash).update(d).update(i).digest();
    for (let round = 1; round < iterations; round++) a = createHash(hash).update(a).digest();
    found.push(a);
    addToBlocks(i, repeated(a, blockBytes));
  }
  return Buffer.concat(found).subarray(0, bytes);
}

/** Repeats `bytes` to fill a whole number of blocks. */
const filled = (bytes: Buffer, blockBytes: number): Buffer =>
  repeated(bytes, Math.ceil(bytes.length / blockBytes) * blockBytes);

const repeated = (bytes: Buffer, length: number): Buffer =>
  length === 0 ? Buffer.alloc(0) : Buffer.alloc(length, bytes);

/** Adds b + 1 to each block of `blocks`, ignoring overflow. */
function addToBlocks(blocks: Buffer, b: Buffer): void {
  for (let start = 0; start < blocks.length; start += b.length) {
    let carry = 1;
    for (let at = b.length - 1; at >= 0; at--) {
      const sum = (blocks[start + at] ?? 0) + (b[at] ?? 0) + carry;
      blocks[start + at] = sum & 0xff;
      carry = sum >> 8;
    }
  }
}
