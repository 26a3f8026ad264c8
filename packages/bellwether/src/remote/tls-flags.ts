import { readFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import { withNodeRules } from '@bellwether/basics';
import { decodeSettings } from '../common/settings-file.ts';
import {
  PASSPHRASE_VARIABLE,
  ServerTls,
  type ServerTlsOptions,
  TLS_VARIABLE,
} from './server-tls.ts';

/** What `--tls` and its like come to on a command line. */
export interface TlsFlags {
  readonly tls?: boolean;
  /** Files in PEM. */
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/** Undefined where no TLS is asked for. Throws with the flag and the file that is wrong. */
export function tlsFrom(flags: TlsFlags, environment = process.env): ServerTls | undefined {
  const { ca, cert, key } = flags;
  const isAsked = flags.tls === true || isOn(environment[TLS_VARIABLE]);
  if (!isAsked && ca === undefined && cert === undefined && key === undefined) return undefined;
  if (key !== undefined && cert === undefined) throw new Error('--key is of no use without --cert');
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
    cert: readPem('--cert', cert, 'CERTIFICATE'),
    // Both may be in one file.
    key: readPem(key === undefined ? '--cert' : '--key', key ?? cert, 'PRIVATE KEY'),
    ...(passphrase !== undefined && { passphrase }),
  };
}

const isOn = (text = ''): boolean => !/^(|0|no|off|false)$/i.test(text);

function readPem(flag: string, file: string, what: string): string {
  let text: string;
  try {
    text = decodeSettings(readFileSync(file));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const why = code === 'ENOENT' ? 'there is no such file' : code;
    throw new Error(`${flag} ${file}: ${why}`, { cause: error });
  }
  if (text.includes(`${what}-----`)) return text;
  const name = what === 'CERTIFICATE' ? 'certificate' : 'private key';
  throw new Error(`${flag} ${file}: there is no ${name} in it, in PEM`);
}

/** In the words of OpenSSL, which say little. */
function reasonOf({ message }: Error): string {
  if (/key values mismatch/.test(message)) return 'its key is another one';
  if (/bad decrypt|interrupted or cancelled|bad password/.test(message)) {
    return `its key has a passphrase: give it with ${PASSPHRASE_VARIABLE}`;
  }
  return message;
}
