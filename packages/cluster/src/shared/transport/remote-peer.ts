import { randomUUID, type X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { NodeId } from '@bellwether/raft';
import type { Introduction, PeerProtocol } from '../wire/handshake.ts';
import { certificateOf, isEveryInterface } from '@bellwether/basics';
import type { ListenAddress, PeerHistories } from './transport.ts';

/** The node at the other end of a connection. */
export interface RemotePeer {
  /** Unique to one run of the node. Older builds do not send it. */
  readonly run: string | undefined;
  /** See PeerHistories. */
  readonly history?: string | undefined;
  /** Its listen address as `host:port`, for messages. */
  readonly address: string;
  readonly isEncrypted?: boolean;
  /** Its verified certificate; undefined for plaintext, and with a shared secret. */
  readonly certificate?: X509Certificate | undefined;
}

/** The identity that this node presents in each handshake. */
export interface Self {
  readonly id: NodeId;
  readonly clusterId: string;
  readonly protocol: PeerProtocol;
  /** See nameRun. */
  readonly run: string;
  readonly histories?: PeerHistories | undefined;
}

/** Creates the id of this run of the node: see wire/handshake.ts. */
export function nameRun(listenOn: ListenAddress | undefined): string {
  const { host, port } = listenOn ?? {};
  const isEverywhere = host === undefined || isEveryInterface(host);
  return `${randomUUID()} ${isEverywhere ? '' : bracketed(host)}:${port ?? 0}`;
}

export function remotePeerOf(socket: Socket, { run, history }: Introduction): RemotePeer {
  const seen = callerAddress(socket);
  const announced = run?.split(' ')[1] ?? '';
  const address = announced === '' || announced.startsWith(':') ? `${seen}${announced}` : announced;
  const isEncrypted = socket instanceof TLSSocket;
  const certificate = isEncrypted ? certificateOf(socket) : undefined;
  return { run, history, address, isEncrypted, certificate };
}

/** Formats the remote address for messages. */
export function callerAddress({ remoteAddress = 'nowhere' }: Socket): string {
  return bracketed(remoteAddress.replace(/^::ffff:(?=\d+\.)/, ''));
}

export function bracketed(host: string): string {
  return host.includes(':') ? `[${host}]` : host;
}
