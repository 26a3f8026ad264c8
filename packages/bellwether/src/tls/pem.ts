import { createPrivateKey, type KeyObject, type X509Certificate } from 'node:crypto';
import { type DerValue, partsOf, readDer } from '@bellwether/basics';
import { shellWord } from '../common/printed-commands.ts';
import { decodeSettings } from '../common/settings-file.ts';
import { KeyFileError } from './key-file-error.ts';
import { certificatesInPkcs7, isPkcs7 } from './pkcs7.ts';
import {
  certificateFrom,
  damaged,
  openKey,
  type StoreBytes,
  type StoreContents,
  wrongPassword,
} from './store-contents.ts';

/** One `-----BEGIN ...-----` block. */
interface PemBlock {
  /** CERTIFICATE, PRIVATE KEY and so on. */
  readonly label: string;
  /** The `Name: value` lines of legacy encrypted keys, verbatim. */
  readonly headers: string;
  readonly der: Buffer;
}

const BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----([^-]*(?:-(?!----)[^-]*)*)-----END \1-----/g;
const HEADERS = /^\s*((?:[\w-]+:.*\n(?:[ \t].*\n)*)*)/;

const BEGINNING = '-----BEGIN ';

export const isPem = (bytes: Buffer): boolean => decodeSettings(bytes).includes(BEGINNING);

/** The blocks in file order. Text between them is ignored. */
export function pemBlocks(bytes: Buffer): readonly PemBlock[] {
  return Array.from(decodeSettings(bytes).matchAll(BLOCK), ([, label = '', body = '']) => {
    const headers = HEADERS.exec(body)?.[1] ?? '';
    const base64 = body.slice(body.indexOf(headers) + headers.length);
    return { label, headers, der: Buffer.from(base64, 'base64') };
  });
}

/** Encodes PEM, with lines of 64 characters. */
export function pemText(label: string, der: Buffer, headers = ''): string {
  const lines = der.toString('base64').match(/.{1,64}/g) ?? [];
  return [`-----BEGIN ${label}-----`, ...(headers ? [headers] : []), ...lines]
    .concat(`-----END ${label}-----`, '')
    .join('\n');
}

const CERTIFICATES = ['CERTIFICATE', 'X509 CERTIFICATE', 'TRUSTED CERTIFICATE', 'PKCS7'];

export function readPem(store: StoreBytes): StoreContents {
  const blocks = pemBlocks(store.bytes);
  const begun = decodeSettings(store.bytes).split(BEGINNING).length - 1;
  if (blocks.length < begun) throw damaged(store.file);
  const certificates = blocks
    .filter(({ label }) => CERTIFICATES.includes(label))
    .flatMap(({ der }) => certificatesInBlock(der, store.file));
  const keys = blocks.filter(({ label }) => label.endsWith('PRIVATE KEY'));
  return {
    certificates,
    trusted: certificates,
    openKeys: () => keys.map((key) => open(key, store)),
  };
}

/** Microsoft's CA labels a PKCS7 bundle as CERTIFICATE, so the content decides. */
function certificatesInBlock(der: Buffer, file: string): readonly X509Certificate[] {
  // OpenSSL's trusted certificates have settings after the value.
  const value = wholeValue(der, file);
  if (isPkcs7(partsOf(value)[0])) return certificatesInPkcs7(value, file);
  return [certificateFrom(value.bytes, file)];
}

function wholeValue(der: Buffer, file: string): DerValue {
  try {
    return readDer(der);
  } catch {
    throw new KeyFileError(file, 'one of its certificates is truncated', 'copy the file again');
  }
}

function open({ label, headers, der }: PemBlock, store: StoreBytes): KeyObject {
  if (label === 'OPENSSH PRIVATE KEY') {
    const advice = `"ssh-keygen -p -m PKCS8 -f ${shellWord(store.file)}" converts it`;
    throw new KeyFileError(store.file, 'its private key is in OpenSSH format', advice);
  }
  if (label === 'ENCRYPTED PRIVATE KEY') return openKey(readDer(der), store);
  try {
    return createPrivateKey({ key: pemText(label, der, headers), passphrase: store.password });
  } catch {
    if (headers.includes('ENCRYPTED')) throw wrongPassword(store);
    throw new KeyFileError(store.file, 'its private key is damaged', 'copy the file again');
  }
}
