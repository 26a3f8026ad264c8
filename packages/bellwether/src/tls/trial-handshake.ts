import type { Socket } from 'node:net';
import { duplexPair } from 'node:stream';
import { connect, type SecureContextOptions, type TLSSocket } from 'node:tls';
import {
  certificateOf,
  contextOptions,
  describeHandshakeFailure,
  isUnknownAuthority,
  type KeyMaterial,
  refusalOfCertificate,
  TlsAcceptor,
} from '@bellwether/basics';

export interface Refusal {
  /** `fault: remedy`, as it would be logged. */
  readonly reason: string;
  readonly isUnknownAuthority: boolean;
}

/** Each side's verdict on the node's certificate; undefined means accepted. */
export type Trial =
  | { readonly asServer: Refusal | undefined; readonly asClient: Refusal | undefined }
  | { readonly failure: string };

/** Connects a node to itself in memory, so that OpenSSL checks the files as it will at run time. */
export async function trialHandshake(
  material: KeyMaterial,
  how: Pick<SecureContextOptions, 'ciphers' | 'maxVersion'>,
): Promise<Trial> {
  const options = { ...contextOptions(material), ...how, rejectUnauthorized: false };
  const [near, far] = duplexPair();
  for (const end of [near, far]) end.on('error', () => undefined);
  try {
    const [asClient, asServer] = await Promise.all([
      new Promise<Refusal | undefined>((resolve, onFailed) => {
        const onSecure = (socket: TLSSocket): void => resolve(refusalAt(socket));
        const acceptor = new TlsAcceptor({ ...options, requestCert: true });
        // `node:tls` accepts any duplex stream as a socket.
        acceptor.accept(far as Socket, { onSecure, onFailed });
      }),
      new Promise<Refusal | undefined>((resolve, reject) => {
        const socket = connect({ ...options, socket: near, checkServerIdentity: () => undefined });
        socket.on('secureConnect', () => resolve(refusalAt(socket))).on('error', reject);
      }),
    ]);
    return { asServer, asClient };
  } catch (error) {
    return { failure: describeHandshakeFailure(error as Error) ?? (error as Error).message };
  } finally {
    near.destroy();
    far.destroy();
  }
}

function refusalAt(socket: TLSSocket): Refusal | undefined {
  socket.on('error', () => undefined);
  const reason = refusalOfCertificate(socket, certificateOf(socket), 'this node');
  if (reason === undefined) return undefined;
  return { reason, isUnknownAuthority: isUnknownAuthority(String(socket.authorizationError)) };
}
