import { randomUUID, type X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { NodeId } from '@bellwether/raft';
import type { Introduction, PeerProtocol } from '../wire/handshake.ts';
import { certificateOf } from '@bellwether/basics';
import type { ListenAddress, PeerHistories } from './transport.ts';

/** Who is at the other end of a connection. */
export interface Speaker {
  /** This run of the node, from its start to its end, has it alone; older builds don't say it. */
  readonly run: string | undefined;
  /** See PeerHistories. */
  readonly history?: string | undefined;
  /** `host:port` where it listens, for people. */
  readonly address: string;
  /** By which it has shown who it is; undefined when it speaks in clear. */
  readonly certificate?: X509Certificate | undefined;
}

/** What this node says of itself at the beginning of each connection. */
export interface Self {
  readonly id: NodeId;
  readonly clusterId: string;
  readonly protocol: PeerProtocol;
  /** See nameRun. */
  readonly run: string;
  readonly histories?: PeerHistories | undefined;
}

const EVERY_INTERFACE = new Set(['0.0.0.0', '::']);

/** What this run of a node is known by: see wire/handshake.ts. */
export function nameRun(listenOn: ListenAddress | undefined): string {
  const { host, port } = listenOn ?? {};
  const isEverywhere = host === undefined || EVERY_INTERFACE.has(host);
  return `${randomUUID()} ${isEverywhere ? '' : bracketed(host)}:${port ?? 0}`;
}

export function speakerOf(socket: Socket, { run, history }: Introduction): Speaker {
  const seen = callerAddress(socket);
  const said = run?.split(' ')[1] ?? '';
  const address = said === '' || said.startsWith(':') ? `${seen}${said}` : said;
  const isSecure = socket instanceof TLSSocket;
  return { run, history, address, certificate: isSecure ? certificateOf(socket) : undefined };
}

/** For people. */
export function callerAddress({ remoteAddress = 'nowhere' }: Socket): string {
  return bracketed(remoteAddress.replace(/^::ffff:(?=\d+\.)/, ''));
}

function bracketed(host: string): string {
  return host.includes(':') ? `[${host}]` : host;
}
