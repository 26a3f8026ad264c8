import { connect, type Socket } from 'node:net';
import { checkServerIdentity, connect as connectTls } from 'node:tls';
import {
  contextOptions,
  type KeyMaterial,
  lookupIn,
  names,
  serverNameFor,
} from '@bellwether/basics';
import type { PeerTls } from '@bellwether/cluster';
import type { OldServer } from './old-servers.ts';

/** Connects to quorum ports, in plaintext or with the node's peer certificates. */
export class LeaderDialer {
  #tls: PeerTls | undefined;

  constructor(tls: PeerTls | undefined) {
    this.#tls = tls;
  }

  /** Uses this material for new connections. */
  renew(material: KeyMaterial): void {
    this.#tls &&= { ...this.#tls, material };
  }

  /** The likely reasons why a leader closes the connection without a response. */
  get advice(): string {
    const tls =
      this.#tls === undefined
        ? 'if it has sslQuorum=true, give this node TLS for its peers'
        : "it has to trust this node's certificate; if it has no sslQuorum, add --plain-quorum";
    return `${tls}; SASL is not supported, so it needs quorum.auth.serverRequireSasl=false`;
  }

  dial({ host, port }: OldServer, onOpen: () => void): Socket {
    const place = { host, port, lookup: lookupIn(names) };
    if (this.#tls === undefined) return connect(place, onOpen);
    const options = {
      ...place,
      ...contextOptions(this.#tls.material),
      ...serverNameFor(host),
      ciphers: this.#tls.ciphers,
      checkServerIdentity: this.#tls.checkNames ? checkServerIdentity : () => undefined,
    };
    return connectTls(options, onOpen);
  }
}
