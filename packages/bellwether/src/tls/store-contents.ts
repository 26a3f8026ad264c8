import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { type DerValue, octetsOf, partAt } from '@bellwether/basics';
import { KeyFileError } from './key-file-error.ts';
import { decryptByPassword, UnknownCipher } from './password-cipher.ts';

/** A file of keys and certificates, read, with the password that belongs to it ('': none). */
export interface StoreBytes {
  readonly file: string;
  readonly bytes: Buffer;
  readonly password: string;
  /** Where that was read, when it has a file of its own. */
  readonly passwordPath?: string | undefined;
}

/** What such a file holds, whatever its format. */
export interface StoreContents {
  /** All of them, in the order of the file. */
  readonly certificates: readonly X509Certificate[];
  /** Those that are trusted when the file is a trust store. */
  readonly trusted: readonly X509Certificate[];
  /** Private keys; they are decrypted when they are asked for. */
  readonly openKeys: () => readonly KeyObject[];
}

/** What every format says when the password does not fit. */
export function wrongPassword({ file, password, passwordPath }: StoreBytes): KeyFileError {
  const place = passwordPath ?? 'the settings';
  return password === ''
    ? new KeyFileError(file, 'it is protected by a password', `write that into ${place}`)
    : new KeyFileError(file, 'the password is wrong', `correct it in ${place}`);
}

export function damaged(file: string): KeyFileError {
  return new KeyFileError(file, 'it is damaged or incomplete', 'copy it here once more');
}

/** @throws KeyFileError when Node.js can't read it */
export function certificateFrom(der: Buffer, file: string): X509Certificate {
  try {
    return new X509Certificate(der);
  } catch {
    throw new KeyFileError(file, 'one of its certificates is damaged', 'have it issued once more');
  }
}

/**
 * Opens a private key that a password protects.
 *
 * @param encrypted an EncryptedPrivateKeyInfo (PKCS #8): the method, and the key
 */
export function openKey(encrypted: DerValue, store: StoreBytes): KeyObject {
  try {
    const key = decryptByPassword(
      partAt(encrypted, 0),
      octetsOf(partAt(encrypted, 1)),
      store.password,
    );
    return createPrivateKey({ key, format: 'der', type: 'pkcs8' });
  } catch (error) {
    if (!(error instanceof UnknownCipher)) throw wrongPassword(store);
    return openByOpenssl(encrypted.bytes, store);
  }
}

/** OpenSSL knows scrypt, for instance. */
function openByOpenssl(key: Buffer, { file, password }: StoreBytes): KeyObject {
  try {
    return createPrivateKey({ key, format: 'der', type: 'pkcs8', passphrase: password });
  } catch {
    const advice =
      'correct the password, or write the key anew with "openssl pkcs8 -topk8 -v2 aes256"';
    throw new KeyFileError(file, 'its private key cannot be decrypted', advice);
  }
}
