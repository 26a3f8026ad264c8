/*
 * TLS 1.3 with a pre-shared key. OpenSSL always combines that key with an ephemeral key exchange,
 * so a secret that leaks later does not decrypt recorded traffic.
 *
 * Node.js offers one key per handshake, but during a rotation a node has several. So the two sides
 * first agree on one, in plaintext:
 *
 *     Caller:   'S' | count u8 | the ids of its keys, 16 bytes each, in order of preference
 *     Acceptor: 'S' | the position of the first one that it has, or NO_MATCH, or NO_SECRET
 *
 * This exchange proves nothing. Only the TLS handshake that follows authenticates the two sides.
 */
import { constants, hkdfSync } from 'node:crypto';
import type { Socket } from 'node:net';
import { connect, createSecureContext, type TLSSocket } from 'node:tls';
import { certificateOf, describeHandshakeFailure, kindOf, TlsAcceptor } from '@bellwether/basics';
import { LIMITS } from '../limits.ts';
import { readBytes } from './read-bytes.ts';

/** The first byte of a connection that uses a secret. */
export const SECRET_FIRST_BYTE = 0x53;
const NO_MATCH = 0xff;
const NO_SECRET = 0xfe;
const ID_BYTES = 16;
const KEY_BYTES = 32;

const TLS_OPTIONS = {
  minVersion: 'TLSv1.3',
  // OpenSSL ties a key from `pskCallback` to SHA-256.
  ciphers: 'TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256',
  ecdhCurve: 'X25519:P-256',
  secureOptions: constants.SSL_OP_NO_TICKET,
} as const;

const WRONG_SECRET = 'wrong secret: the two nodes have no secret in common';
/** The refusal that a caller gets from a node without a secret. */
export const HAS_NO_SECRET = 'this node has a secret, but it has none';
const NOT_PROVEN = 'wrong secret: it did not prove that it has the secret';

interface Key {
  /** Public. The secret and the key cannot be computed from it. */
  readonly id: Buffer;
  readonly psk: Buffer;
}

/** Callbacks for a handshake. One is called, or none if the connection closes first. */
export interface OnSecured {
  readonly onReady: (socket: TLSSocket) => void;
  readonly onRefused: (reason: string) => void;
}

/** Validates a list of secrets. The messages contain none of them. */
export function problemsInSecrets(secrets: unknown, name = 'secret'): readonly string[] {
  const { secretsMax, secretCharactersMin } = LIMITS;
  if (!Array.isArray(secrets)) return [`${name}: must be strings, but is ${kindOf(secrets)}`];
  if (secrets.length === 0 || secrets.length > secretsMax) {
    return [`${name}: must have 1 to ${secretsMax} secrets, but has ${secrets.length}`];
  }
  return secrets.flatMap((secret: unknown) => {
    if (typeof secret !== 'string') return [`${name}: must be a string, but is ${kindOf(secret)}`];
    if (secret.length >= secretCharactersMin) return [];
    const which =
      secrets.length > 1
        ? ` (one of ${secrets.length}: in a variable, commas separate secrets)`
        : '';
    return [
      `${name}: must have at least ${secretCharactersMin} characters, but has ${secret.length}${which}: ` +
        'generate one with "openssl rand -hex 32"',
    ];
  });
}

/** Both sides of the handshake, for one node's list of secrets. */
export class SharedSecrets {
  readonly #keys: readonly Key[];
  readonly #context = createSecureContext({ ...TLS_OPTIONS, ca: [] });
  /** It has no certificate, so only a handshake with one of the keys can succeed. */
  readonly #acceptor = new TlsAcceptor({
    ...TLS_OPTIONS,
    ca: [],
    pskCallback: (_, identity) => this.#keyOf(Buffer.from(identity, 'hex'))?.psk ?? null,
  });

  /** @param secrets must have passed `problemsInSecrets` */
  constructor(secrets: readonly string[]) {
    this.#keys = secrets.map((secret) => ({
      id: derive(secret, 'key id', ID_BYTES),
      psk: derive(secret, 'key', KEY_BYTES),
    }));
  }

  /** Secures an outgoing connection. After a refusal, the caller closes it. */
  call(socket: Socket, then: OnSecured): void {
    const ids = this.#keys.map(({ id }) => id);
    socket.write(Buffer.concat([Uint8Array.of(SECRET_FIRST_BYTE, ids.length), ...ids]));
    readBytes(socket, 2, ([first, position = NO_MATCH]) => {
      if (first !== SECRET_FIRST_BYTE) return then.onRefused('this is not a Bellwether peer');
      if (position === NO_SECRET) return then.onRefused(HAS_NO_SECRET);
      const key = this.#keys[position];
      if (key === undefined) then.onRefused(WRONG_SECRET);
      else this.#handshake(socket, key, then);
    });
  }

  /** Secures an incoming connection that starts with SECRET_FIRST_BYTE. */
  accept(socket: Socket, then: OnSecured): void {
    readOffer(socket, (ids) => {
      const position = ids.findIndex((id) => this.#keyOf(id) !== undefined);
      if (position < 0) {
        decline(socket, NO_MATCH);
        return then.onRefused(WRONG_SECRET);
      }
      socket.write(Uint8Array.of(SECRET_FIRST_BYTE, position));
      this.#acceptor.accept(socket, {
        onSecure: then.onReady,
        onFailed: (error) => {
          if (describeHandshakeFailure(error) !== undefined) then.onRefused(NOT_PROVEN);
        },
      });
    });
  }

  #handshake(socket: Socket, { id, psk }: Key, then: OnSecured): void {
    const secure = connect({
      socket,
      secureContext: this.#context,
      pskCallback: () => ({ identity: id.toString('hex'), psk }),
      // Verified below, so that no setting of the process can make a certificate sufficient.
      rejectUnauthorized: false,
      checkServerIdentity: () => undefined,
    });
    const onError = (error: Error): void => {
      if (describeHandshakeFailure(error) !== undefined) then.onRefused(NOT_PROVEN);
    };
    secure.on('error', () => undefined).once('error', onError);
    secure.once('secureConnect', () => {
      secure.off('error', onError);
      // A server may ignore the key and present any certificate. TLS treats a key as a resumption.
      const isByKey = secure.isSessionReused() && certificateOf(secure) === undefined;
      if (isByKey) then.onReady(secure);
      else then.onRefused(NOT_PROVEN);
    });
  }

  #keyOf(id: Buffer): Key | undefined {
    return this.#keys.find((key) => key.id.equals(id));
  }
}

/** Answers a caller that uses a secret, on a node that has none. */
export function declineSecret(socket: Socket): void {
  decline(socket, NO_SECRET);
}

function decline(socket: Socket, answer: number): void {
  socket.resume();
  socket.end(Uint8Array.of(SECRET_FIRST_BYTE, answer));
}

function readOffer(socket: Socket, then: (ids: readonly Buffer[]) => void): void {
  readBytes(socket, 2, ([, count = 0]) => {
    if (count === 0 || count > LIMITS.secretsMax) return then([]);
    readBytes(socket, count * ID_BYTES, (bytes) => {
      const idAt = (_: unknown, at: number) => bytes.subarray(at * ID_BYTES, (at + 1) * ID_BYTES);
      then(Array.from({ length: count }, idAt));
    });
  });
}

function derive(secret: string, purpose: string, bytes: number): Buffer {
  return Buffer.from(hkdfSync('sha256', secret, 'bellwether peers 1', purpose, bytes));
}
