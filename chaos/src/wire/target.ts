import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';

/** A client's certificate and key, and the CA that it trusts, in PEM. */
export interface ClientKeys {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** A client port of a node. */
export interface Target {
  readonly host: string;
  readonly port: number;
  /** Plaintext when absent. */
  readonly keys?: ClientKeys | undefined;
}

/** Connects to a target. TLS is terminated here, so that the recorder sees plaintext. */
export function dial({ host, port, keys }: Target, onConnected?: () => void): Socket {
  const socket =
    keys === undefined
      ? connect({ host, port }, onConnected)
      : connectTls({ host, port, ...keys }, onConnected);
  return socket.setNoDelay(true);
}
