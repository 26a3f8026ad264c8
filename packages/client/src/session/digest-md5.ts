/*
 * The client side of SASL DIGEST-MD5 (RFC 2831) as ZooKeeper implements it: quality of protection
 * `auth`, algorithm md5-sess, one round. It only keeps the password off the wire; use TLS on
 * untrusted networks.
 */
import { createHash, randomBytes } from 'node:crypto';
import { ClientError } from '../errors.ts';
import type { SaslCredential } from '../options.ts';

/** The service name of ZooKeeper servers, regardless of their host. */
const DIGEST_URI = 'zookeeper/zk-sasl-md5';
const FIRST_USE = '00000001';
const COLON = Buffer.from(':');

/** The wire encoding of names. A server that does not announce UTF-8 supports only ISO 8859-1. */
type Charset = 'utf8' | 'latin1';

/**
 * Computes the response to a server's challenge. Throws `authFailed` if the name or password cannot
 * be encoded in the server's charset.
 *
 * @param clientNonce for tests; random by default
 * @param digestUri for tests; ZooKeeper's by default
 */
export function answerChallenge(
  challenge: Uint8Array,
  { username, password }: SaslCredential,
  clientNonce = randomBytes(18).toString('base64'),
  digestUri = DIGEST_URI,
): Uint8Array {
  const { fields, charset } = parseChallenge(Buffer.from(challenge));
  const realm = fields.get('realm') ?? '';
  const nonce = fields.get('nonce') ?? '';
  const hashedName = (name: string): Buffer => hashed(name, charset);
  const owner = md5(hashedName(username), COLON, hashedName(realm), COLON, hashedName(password));
  const secret = md5(owner, Buffer.from(`:${nonce}:${clientNonce}`));
  const request = md5(Buffer.from(`AUTHENTICATE:${digestUri}`));
  const proof = [secret.toString('hex'), nonce, FIRST_USE, clientNonce, 'auth'];
  const response = md5(Buffer.from([...proof, request.toString('hex')].join(':'))).toString('hex');
  const answer = [
    ...(charset === 'utf8' ? ['charset=utf-8'] : []),
    `username="${quote(username)}"`,
    `realm="${quote(realm)}"`,
    `nonce="${quote(nonce)}"`,
    `nc=${FIRST_USE}`,
    `cnonce="${clientNonce}"`,
    `digest-uri="${digestUri}"`,
    `response=${response}`,
    'qop=auth',
  ];
  return Buffer.from(answer.join(','), charset);
}

/**
 * The user name, realm and password are each hashed as ISO 8859-1 if possible, regardless of the
 * wire encoding (section 2.1.2.1), so that `ü` hashes the same for both kinds of server.
 */
function hashed(name: string, charset: Charset): Buffer {
  const latin1 = Buffer.from(name, 'latin1');
  if (latin1.toString('latin1') === name) return latin1;
  if (charset === 'utf8') return Buffer.from(name, 'utf8');
  const message = 'the server only accepts ISO 8859-1 credentials';
  throw new ClientError('authFailed', { operation: 'sasl', message });
}

function md5(...parts: readonly Uint8Array[]): Buffer {
  const hash = createHash('md5');
  for (const part of parts) hash.update(part);
  return hash.digest();
}

function quote(text: string): string {
  return text.replace(/["\\]/g, '\\$&');
}

interface Challenge {
  readonly fields: ReadonlyMap<string, string>;
  readonly charset: Charset;
}

function parseChallenge(bytes: Buffer): Challenge {
  const fields = parseFields(bytes.toString('latin1'));
  if (fields.get('charset')?.toLowerCase() !== 'utf-8') return { fields, charset: 'latin1' };
  return { fields: parseFields(bytes.toString('utf8')), charset: 'utf8' };
}

/** Parses comma-separated `name=value` and `name="value"` pairs. */
function parseFields(text: string): ReadonlyMap<string, string> {
  const fields = new Map<string, string>();
  for (const match of text.matchAll(/([a-z-]+)=(?:"((?:[^"\\]|\\.)*)"|([^",\s]*))/g)) {
    const [, name = '', quoted, plain = ''] = match;
    fields.set(name, quoted?.replace(/\\(.)/g, '$1') ?? plain);
  }
  return fields;
}
