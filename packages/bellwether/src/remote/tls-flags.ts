import { readFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import { TAG, withNodeRules } from '@bellwether/basics';
import { decodeSettings } from '../common/settings-file.ts';
import { readStore } from '../tls/key-store.ts';
import { isTlsOn, PASSPHRASE_VARIABLE, ServerTls, type ServerTlsOptions } from './server-tls.ts';

/** The TLS options of a command. */
export interface TlsFlags {
  readonly tls?: boolean;
  /** PEM or DER files. */
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/** Returns undefined if TLS was not requested. Errors name the flag and the file at fault. */
export function tlsFrom(flags: TlsFlags, environment = process.env): ServerTls | undefined {
  const { ca, cert, key } = flags;
  const isAsked = flags.tls === true || isTlsOn(environment);
  if (!isAsked && ca === undefined && cert === undefined && key === undefined) return undefined;
  if (key !== undefined && cert === undefined) throw new Error('--key needs --cert');
  const options = withNodeRules({
    ...(ca !== undefined && { ca: readPem('--ca', ca, 'CERTIFICATE') }),
    ...(cert !== undefined && ownCertificate(cert, key, environment[PASSPHRASE_VARIABLE])),
  });
  try {
    createSecureContext(options);
  } catch (error) {
    throw new Error(`--cert ${cert}: ${reasonOf(error as Error)}`, { cause: error });
  }
  return new ServerTls(options);
}

function ownCertificate(
  cert: string,
  key: string | undefined,
  passphrase: string | undefined,
): ServerTlsOptions {
  return {
    cert: readPem('--cert', cert, 'CERTIFICATE', passphrase),
    // Both may be in one file.
    key: readPem(key === undefined ? '--cert' : '--key', key ?? cert, 'PRIVATE KEY', passphrase),
    ...(passphrase !== undefined && { passphrase }),
  };
}

function readPem(flag: string, file: string, what: string, password?: string): string {
  let bytes: Buffer;
  try {
    bytes = readFileSync(file);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const why = code === 'ENOENT' ? 'no such file' : code;
    throw new Error(`${flag} ${file}: ${why}`, { cause: error });
  }
  const decoded = decodeSettings(bytes);
  const isDer = bytes[0] === TAG.sequence && !decoded.includes('-----BEGIN ');
  const text = isDer ? pemOfDer(flag, file, password) : decoded;
  if (text.includes(`${what}-----`)) return text;
  const name = what === 'CERTIFICATE' ? 'certificate' : 'private key';
  throw new Error(`${flag} ${file}: contains no ${name} in PEM format`);
}

function pemOfDer(flag: string, path: string, password: string | undefined): string {
  try {
    const { certificates, openKeys } = readStore({ path, password });
    const keys = openKeys().map((key) => key.export({ format: 'pem', type: 'pkcs8' }));
    return [...keys, ...certificates].join('');
  } catch (cause) {
    const message = (cause as Error).message.replace('the settings', PASSPHRASE_VARIABLE);
    throw new Error(`${flag} ${message}`, { cause });
  }
}

/** Translates OpenSSL's cryptic messages. */
function reasonOf({ message }: Error): string {
  if (/key values mismatch/.test(message)) return 'the key does not match the certificate';
  if (/bad decrypt|interrupted or cancelled|bad password/.test(message)) {
    return `the key is encrypted: set its passphrase in ${PASSPHRASE_VARIABLE}`;
  }
  return message;
}
