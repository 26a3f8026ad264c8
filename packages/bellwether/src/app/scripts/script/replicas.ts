import type { Socket } from 'node:net';
import { type Given, type KeyMaterial, lookupIn, names, onceAborted } from '@bellwether/basics';
import {
  type Address,
  addressText,
  checkRenewal,
  ClusterError,
  type Discovery,
  type DiscoveryOptions,
  greetAsScript,
  lookUpDiscovery,
  parseDiscovery,
  replicaTlsOf,
  secretsOf,
  withLocalSecret,
  type SecureSocketError,
  SecureSockets,
} from '@bellwether/cluster/internal';
import { assert } from '../../../common/assert.ts';
import { settlesWithin } from '../../../objects/within.ts';
import { SCRIPT_LIMITS } from '../limits.ts';
import { type Refusal, SCRIPT_VERSION, type Service, type Welcome } from '../protocol.ts';

export interface ReplicasOptions extends Pick<
  DiscoveryOptions,
  'discovery' | 'port' | 'secret' | 'tls'
> {
  /** Undefined accepts any application. */
  readonly name: string | undefined;
  readonly connectTimeoutMs: number;
  /** Replaces the replicas' session timeout as the silence after which a replica is given up. */
  readonly silenceMsMax?: number;
  readonly warn?: (message: string) => void;
}

/** A replica that serves the script. */
export interface Accepted {
  readonly address: Address;
  readonly name: string;
  readonly clusterId: string | undefined;
  /** Paused. */
  readonly socket: Socket;
  readonly welcome: Welcome;
}

export interface Refused extends Refusal {
  readonly address: Address;
  /** The replica's application, if it has answered. */
  readonly name?: string;
  readonly clusterId?: string | undefined;
  /** True if nothing listens at the address. */
  readonly isVacant?: boolean;
}

const OLD_RELEASE: Refusal = {
  code: 'VERSION_NOT_SUPPORTED',
  message: 'it does not serve scripts: upgrade the replicas, which must use joinCluster',
};

/** The addresses of an application's replicas, and connections to them. */
export class Replicas {
  readonly options: ReplicasOptions;
  readonly discovery: Discovery;
  readonly #security: SecureSockets;
  #listed: readonly Address[] = [];
  /** From the latest replica. Discovery may lag, and lists only one process of each host. */
  #members: readonly Address[] = [];
  #lookUp: Promise<void> | undefined;
  #lookUpProblem = 'the DNS lookup has not finished';

  /**
   * @param options must have passed `problemsInDiscovery`
   * @param security a replica's own, in place of one made from the options
   * @throws ClusterError BAD_OPTIONS
   */
  constructor(options: ReplicasOptions, security?: SecureSockets) {
    // Under pm2 and node:cluster, the replicas have this default too.
    const { discovery = 'local', port, tls } = options;
    const { secret } = withLocalSecret({ ...options, discovery });
    if (secret === undefined && tls === undefined) {
      throw new ClusterError(
        'BAD_OPTIONS',
        'a script needs the secret or a certificate: set BELLWETHER_SECRET (or `secret` or `tls`) ' +
          "for the replicas and the script, or use discovery 'local' on one machine",
      );
    }
    const parsed = parseDiscovery(discovery, port);
    assert(typeof parsed !== 'string', 'the options have been checked');
    this.options = options;
    this.discovery = parsed;
    this.#security =
      security ?? new SecureSockets({ secrets: secretsOf(secret), tls: replicaTlsOf(tls) });
  }

  /** Why there are no addresses. */
  get lookUpProblem(): string {
    return this.#lookUpProblem;
  }

  /** Looks up the addresses again. The last ones stay in use while DNS is slow or fails. */
  async addresses(): Promise<readonly Address[]> {
    this.#lookUp ??= this.#refresh().finally(() => (this.#lookUp = undefined));
    const { lookUpMs, refusedMs } = SCRIPT_LIMITS;
    await settlesWithin(this.#lookUp, this.#listed.length > 0 ? lookUpMs : refusedMs);
    const all = [...this.#listed, ...this.#members];
    return [...new Map(all.map(({ host, port }) => [`${host} ${port}`, { host, port }])).values()];
  }

  async dial(address: Address, service: Service, signal: AbortSignal): Promise<Accepted | Refused> {
    let socket: Socket;
    // The handshake listens directly, and Node.js warns of many listeners on one signal.
    const own = new AbortController();
    const stopListening = onceAborted(signal, () => own.abort());
    if (signal.aborted) own.abort();
    try {
      const how = { signal: own.signal, lookup: lookupIn(names) };
      socket = await this.#security.connect(address.host, address.port, how);
    } catch (error) {
      stopListening();
      return { address, ...refusalOf(error as SecureSocketError) };
    }
    own.signal.addEventListener('abort', () => socket.destroy());
    const outcome = await this.#greet(address, socket, service).finally(stopListening);
    if (!('socket' in outcome)) socket.destroy();
    return outcome;
  }

  /** @throws ClusterError BAD_OPTIONS */
  renewCertificates(material: Given<KeyMaterial>): void {
    checkRenewal(this.options.tls, material);
    this.#security.renewCertificates(material);
  }

  async #greet(address: Address, socket: Socket, service: Service): Promise<Accepted | Refused> {
    const line = await greetAsScript(socket, { version: SCRIPT_VERSION, ...service });
    if (line === undefined) return { address, code: 'UNREACHABLE', message: 'it does not answer' };
    const { name, peers } = line;
    if (name !== (this.options.name ?? name)) {
      const message = `its application is named ${JSON.stringify(name)}: use that name`;
      return { address, name, code: 'BAD_OPTIONS', message };
    }
    const welcome = line.script as Welcome | undefined;
    this.#members = peers;
    const replica = { address, name, clusterId: line.cluster?.id };
    if (!welcome) return { ...replica, ...OLD_RELEASE };
    return { ...replica, ...(welcome.refusal ?? { socket, welcome }) };
  }

  async #refresh(): Promise<void> {
    const found = await lookUpDiscovery(this.discovery);
    const names = this.discovery.entries.map(addressText).join(', ');
    this.#lookUpProblem = typeof found === 'string' ? found : `DNS has no address for ${names}`;
    if (typeof found !== 'string' && found.length > 0) this.#listed = found;
  }
}

function refusalOf({ failure, message }: SecureSocketError): Omit<Refused, 'address'> {
  if (failure === 'failed') return { code: 'UNREACHABLE', message };
  if (failure === 'refused') {
    return { code: 'UNREACHABLE', message: 'nothing listens there', isVacant: true };
  }
  const remedy =
    'the replicas and the script need the same BELLWETHER_SECRET, or node certificates. Under "local" with neither, they need the same user and home directory';
  return { code: 'WRONG_SECRET', message: `${message} (${remedy})` };
}
