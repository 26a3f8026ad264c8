import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { type DerValue, octetsOf, partAt } from '@bellwether/basics';
import { KeyFileError } from './key-file-error.ts';
import { decryptByPassword, UnknownCipher } from './password-cipher.ts';

/** The raw contents of a store, with its password ('' if none). */
export interface StoreBytes {
  readonly file: string;
  readonly bytes: Buffer;
  readonly password: string;
  /** The file from which the password was read, if any. */
  readonly passwordPath?: string | undefined;
}

/** The parsed contents of a store in any format. */
export interface StoreContents {
  /** All certificates, in file order. */
  readonly certificates: readonly X509Certificate[];
  /** The certificates that are trusted if the file is used as a trust store. */
  readonly trusted: readonly X509Certificate[];
  /** Decrypts and returns the private keys. */
  readonly openKeys: () => readonly KeyObject[];
}

export function wrongPassword({ file, password, passwordPath }: StoreBytes): KeyFileError {
  const place = passwordPath ?? 'the settings';
  const hint = /\s$/.test(password) ? ', where it ends with a space or a blank line' : '';
  return password === ''
    ? new KeyFileError(file, 'it is protected by a password', `set the password in ${place}`)
    : new KeyFileError(file, 'the password is wrong', `correct it in ${place}${hint}`);
}

/** The store's password is proven right, and does not open a key. */
export function ownKeyPassword({ file }: StoreBytes, advice: string): KeyFileError {
  const what = "the store's password is right, but its private key has a different one";
  return new KeyFileError(file, what, advice);
}

export function damaged(file: string): KeyFileError {
  return new KeyFileError(file, 'it is damaged or incomplete', 'copy the file again');
}

/** @throws KeyFileError when Node.js can't read it */
export function certificateFrom(der: Buffer, file: string): X509Certificate {
  try {
    return new X509Certificate(der);
  } catch {
    throw new KeyFileError(file, 'one of its certificates is damaged', 'reissue the certificate');
  }
}

/**
 * Decrypts a password-protected private key.
 *
 * @param encrypted an EncryptedPrivateKeyInfo (PKCS #8)
 * @param locked builds the error for a password that does not open it
 */
export function openKey(encrypted: DerValue, store: StoreBytes, locked = wrongPassword): KeyObject {
  try {
    const key = decryptByPassword(
      partAt(encrypted, 0),
      octetsOf(partAt(encrypted, 1)),
      store.password,
    );
    return createPrivateKey({ key, format: 'der', type: 'pkcs8' });
  } catch (error) {
    if (!(error instanceof UnknownCipher)) throw locked(store);
    return openByOpenssl(encrypted.bytes, store);
  }
}

/** The fallback for other algorithms, such as scrypt. */
function openByOpenssl(key: Buffer, { file, password }: StoreBytes): KeyObject {
  try {
    return createPrivateKey({ key, format: 'der', type: 'pkcs8', passphrase: password });
  } catch {
    const advice =
      'correct the password, or convert the key with "openssl pkcs8 -topk8 -v2 aes256"';
    throw new KeyFileError(file, 'its private key cannot be decrypted', advice);
  }
}
