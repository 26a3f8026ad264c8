import { lookUpAddresses, type Given, type KeyMaterial, type Lookup } from '@bellwether/basics';
import type { InstallSnapshot, NodeId } from '@bellwether/raft';
import { systemClock } from '../clock.ts';
import type { ClusterError } from '../errors.ts';
import { LIMITS } from '../limits.ts';
import type { OnEvent } from '../log-note.ts';
import { PEER_PROTOCOL, type Hello, type PeerProtocol } from '../wire/handshake.ts';
import { PeerFrames } from '../wire/peer-frames.ts';
import type { PeerMessage } from '../wire/peer-message.ts';
import { AddressChecks } from './address-checks.ts';
import { Dialler } from './dialler.ts';
import type { FrameSocket } from './frame-socket.ts';
import { describeTls } from './key-material.ts';
import { nonMemberRefusal } from './non-member.ts';
import { otherNodeRefusal } from './other-node.ts';
import { OpenSockets } from './open-sockets.ts';
import type { KnownHosts } from './peer-identity.ts';
import { areSeparated, type PartitionTable } from './partition-table.ts';
import { PeerLink } from './peer-link.ts';
import { PeerPort, type Refusal } from './peer-port.ts';
import { PeerSecurity, type SecurityOptions } from './peer-security.ts';
import { sendSnapshot, type SnapshotOutcome } from './snapshot-stream.ts';
import { nameRun, type Self, type RemotePeer } from './remote-peer.ts';
import type {
  AddressCheck,
  BootstrapWatch,
  DirectTransport,
  ListenAddress,
  PeerAddress,
  PeerHistories,
  SnapshotSource,
  TransportHandler,
} from './transport.ts';

const PARTITIONED = 'the test has partitioned the network';

export interface TcpTransportOptions extends SecurityOptions {
  readonly id: NodeId;
  readonly clusterId: string;
  /** The listen address; undefined for a node without peers. */
  readonly listenOn: ListenAddress | undefined;
  /** The supported versions. Default: this build's. */
  readonly protocol?: PeerProtocol;
  /** Resolves names. Default: the system's configuration. */
  readonly lookup?: Lookup;
  /** Only in tests of users' programs. */
  readonly partitionTable?: PartitionTable | undefined;
  /** If absent, every history is accepted. */
  readonly histories?: PeerHistories | undefined;
  readonly bootstrap?: BootstrapWatch | undefined;
  /** Filters the addresses of `setPeers`. A peer without any can still dial this node. */
  readonly mayDial?: ((address: PeerAddress) => boolean) | undefined;
  /** Receives log messages about peers. */
  readonly onEvent: OnEvent;
}

/**
 * One TCP connection for each pair of nodes, used in both directions. The node with the higher id
 * dials, and redials with backoff. Snapshots use separate connections.
 */
export class TcpTransport implements DirectTransport {
  readonly #options: TcpTransportOptions;
  readonly #handler: TransportHandler;
  readonly #links = new Map<NodeId, PeerLink>();
  readonly #frames = new PeerFrames();
  readonly #sockets = new OpenSockets();
  readonly #security: PeerSecurity;
  readonly #port: PeerPort;
  readonly #dialler: Dialler;
  readonly #addressChecks: AddressChecks;
  /** As given to `setPeers`. */
  #peers: readonly PeerAddress[] = [];
  #overrides: ReadonlyMap<NodeId, PeerAddress> = new Map();
  #linkChecker: NodeJS.Timeout | undefined;
  #hasQueued = false;
  #isListening = false;
  #isClosed = false;

  constructor(options: TcpTransportOptions, handler: TransportHandler) {
    this.#options = options;
    this.#handler = handler;
    const { id, clusterId, protocol = PEER_PROTOCOL, histories, onEvent } = options;
    const self: Self = { id, clusterId, protocol, histories, run: nameRun(options.listenOn) };
    this.#security = new PeerSecurity(options);
    const shared = { self, sockets: this.#sockets, security: this.#security, onEvent };
    this.#port = new PeerPort({
      ...shared,
      lookup: options.lookup ?? lookUpAddresses,
      refusalOf: (hello, remote) => this.#refusalOf(hello, remote),
      ignoresProbe: (from) =>
        options.bootstrap?.mayBootstrap === true && this.#links.get(from)?.isDialled === true,
      onPeer: (from, socket, remote) => this.#onPeer(from, socket, remote),
      onSnapshot: (offer) => handler.onSnapshot(offer),
    });
    this.#dialler = new Dialler({
      ...shared,
      lookup: options.lookup,
      mayDial: this.#mayDial,
      bootstrap: options.bootstrap,
      isCurrent: (link) => this.#isCurrent(link),
      onLost: (link, error) => this.#onLost(link, error),
    });
    this.#addressChecks = new AddressChecks(id, this.#dialler, onEvent);
  }

  /**
   * Listens, then dials. Rejects with LISTEN_FAILED if the address cannot be bound, or BAD_OPTIONS
   * if the certificates or secrets are unusable.
   */
  async listen(): Promise<void> {
    const { listenOn, tls, secrets, isMigrating, onEvent } = this.#options;
    this.#security.load();
    if (tls !== undefined) onEvent(describeTls(tls), { event: 'peerTls' });
    if (secrets !== undefined) {
      const also = isMigrating === true ? '; plaintext is accepted too' : '';
      onEvent(`TLS between nodes: shared secret${also}`, { event: 'peerTls' });
    }
    if (listenOn !== undefined) await this.#openPort(listenOn);
    this.#isListening = true;
    this.#openToPeers();
    this.#linkChecker = setInterval(() => this.#checkLinks(), LIMITS.linkCheckMs).unref();
    for (const link of this.#links.values()) this.#dialFirst(link);
  }

  /**
   * Uses this material for new connections.
   *
   * @param material must have passed `checkRenewal`
   */
  renewCertificates(material: Given<KeyMaterial>): void {
    this.#security.use(material);
  }

  /**
   * Dials these nodes here, whatever `setPeers` says. Replaces the previous list. It makes no node
   * a peer, and closes no connection.
   */
  setAddresses(addresses: readonly PeerAddress[]): void {
    const dialled = (link: PeerLink): string =>
      describeAddresses(link.addresses.filter(this.#mayDial));
    const before = new Map([...this.#links.values()].map((link) => [link, dialled(link)]));
    this.#overrides = new Map(addresses.map((address) => [address.id, address]));
    for (const link of this.#links.values()) {
      link.addresses = this.#addressesOf(link.id);
      const hasMoved = dialled(link) !== before.get(link);
      if (!hasMoved || link.isConnected || !this.#isListening || this.#isClosed) continue;
      // The peer may not know this node's address yet, so the lower id dials too.
      if (link.isDialled) this.#dialler.dial(link);
      else this.#dialler.dialOnce(link);
    }
    this.#openToPeers();
  }

  setPeers(peers: readonly PeerAddress[]): void {
    this.#peers = peers;
    for (const link of this.#links.values()) {
      const wasGuest = link.isGuest;
      link.addresses = this.#addressesOf(link.id);
      if (link.isGuest && !wasGuest) this.#drop(link);
      else if (wasGuest && !link.isGuest && this.#isListening) this.#onAdopted(link);
    }
    for (const { id } of peers) {
      if (id === this.#options.id || this.#links.has(id)) continue;
      const link = this.#addLink(id, this.#addressesOf(id));
      if (this.#isListening) this.#dialNew(link);
    }
    this.#openToPeers();
  }

  send(message: PeerMessage): void {
    const link = this.#links.get(message.to);
    // The connection has to end: forwarded commands are only resent over a new one.
    if (this.#isSeparatedFrom(message.to)) return link?.breakOff(new Error(PARTITIONED));
    link?.send(message);
    this.#hasQueued = true;
  }

  flush(): void {
    if (!this.#hasQueued) return;
    this.#hasQueued = false;
    for (const link of this.#links.values()) link.flush();
    this.#frames.endTurn();
  }

  isConnected(peer: NodeId): boolean {
    return this.#links.get(peer)?.isConnected ?? false;
  }

  refusalBy(peer: NodeId): string | undefined {
    return this.#links.get(peer)?.refusal;
  }

  checkAddress(peer: NodeId): AddressCheck {
    const link = this.#links.get(peer);
    if (link === undefined || link.isGuest || !this.#isListening || this.#isClosed)
      return 'pending';
    return this.#addressChecks.check(link, link.addresses.find(this.#mayDial) ?? link.address);
  }

  breakOff(peer: NodeId, reason: string): void {
    this.#links.get(peer)?.breakOff(new Error(reason));
  }

  isRefused(peer: NodeId): boolean {
    const refusedMs = this.#links.get(peer)?.refusedMs;
    return refusedMs !== undefined && systemClock.nowMs() - refusedMs < LIMITS.refusedPeerMs;
  }

  expectSilence(peer: NodeId, isExpected: boolean): void {
    const link = this.#links.get(peer);
    if (link !== undefined) link.isSilenceExpected = isExpected;
  }

  abortSnapshots(peer: NodeId): void {
    for (const socket of this.#links.get(peer)?.snapshotSockets ?? []) socket.destroy();
  }

  queuedBytes(peer: NodeId): number {
    return this.#links.get(peer)?.queuedBytes ?? 0;
  }

  /** The peers connected in plaintext; undefined if this node has no TLS. */
  peersInClear(): readonly NodeId[] | undefined {
    if ((this.#options.tls ?? this.#options.secrets) === undefined) return undefined;
    return [...this.#links.values()].filter((link) => link.isPlaintext).map(({ id }) => id);
  }

  streamSnapshot(
    offer: InstallSnapshot,
    source: SnapshotSource,
    onDone: (outcome: SnapshotOutcome) => void,
  ): void {
    const peer = offer.to;
    const link = this.#links.get(peer);
    const report = (reason: string): void => {
      const text = `snapshot to node ${peer} failed: ${reason}`;
      this.#options.onEvent(text, { event: 'snapshotFailed', peer });
    };
    const onFailed = (error: Error): void => {
      report(error.message);
      source.close();
      onDone('failed');
    };
    // The callback must not run synchronously.
    if (link === undefined || link.isGuest)
      return void setImmediate(onFailed, new Error('it is no longer a peer'));
    const purpose = { offer };
    this.#dialler.open(link, purpose, {
      onReady: (socket) => {
        const text = `sending snapshot ${offer.snapshot.index} to node ${peer}`;
        this.#options.onEvent(text, { event: 'snapshotMoved', peer });
        const onSent = (outcome: SnapshotOutcome): void => {
          link.snapshotSockets.delete(socket);
          onDone(outcome);
        };
        link.snapshotSockets.add(socket);
        sendSnapshot(socket, source, onSent, report);
      },
      onFailed,
    });
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#linkChecker);
    this.#port.close();
    this.#sockets.destroy();
  }

  #openToPeers(): void {
    const addresses = [...this.#links.values()].flatMap((link) => link.addresses);
    this.#port.openTo(addresses.map(({ host }) => host));
  }

  /** A single node can run without its peer port. */
  async #openPort(listenOn: ListenAddress): Promise<void> {
    const isOptional = (): boolean => listenOn.need === 'ifFree' && this.#links.size === 0;
    try {
      await this.#port.listen(isOptional() ? { ...listenOn, ifUnresolved: 'fail' } : listenOn);
    } catch (error) {
      if (!isOptional()) throw error;
      const { message } = error as ClusterError;
      const text = `${message}. This node has no peers and continues, but no node can join it`;
      this.#options.onEvent(text, { event: 'aloneWithoutPort' });
    }
  }

  // --- links ---

  readonly #mayDial = (address: PeerAddress): boolean =>
    this.#overrides.get(address.id) === address || this.#options.mayDial?.(address) !== false;

  #addressesOf(id: NodeId): readonly PeerAddress[] {
    const stored = this.#peers.filter((peer) => peer.id === id);
    const override = this.#overrides.get(id);
    return stored.length > 0 && override !== undefined ? [override] : stored;
  }

  #addLink(id: NodeId, addresses: readonly PeerAddress[]): PeerLink {
    const { id: ownId, histories } = this.#options;
    const link = new PeerLink(id, addresses, ownId, this.#handler, this.#frames, histories);
    this.#links.set(id, link);
    return link;
  }

  #drop(link: PeerLink): void {
    this.#links.delete(link.id);
    link.end();
  }

  #checkLinks(): void {
    for (const link of this.#links.values()) {
      link.checkSilence();
      if (link.isGuest) this.#checkGuest(link);
      else if (link.id > this.#options.id) this.#dialler.dialAbsent(link);
    }
  }

  #checkGuest(link: PeerLink): void {
    if (!link.isConnected || !this.#handler.mayBeMember(link.id)) this.#drop(link);
  }

  #dialFirst(link: PeerLink): void {
    if (link.id < this.#options.id) this.#dialIfOurs(link);
    else this.#dialler.dialBeforeBootstrap(link);
  }

  #dialIfOurs(link: PeerLink): void {
    if (link.id > this.#options.id || link.isDialled || link.isGuest) return;
    link.isDialled = true;
    this.#dialler.dial(link);
  }

  /** A new member with a higher id may be far behind, and know only nodes that have left. */
  #dialNew(link: PeerLink): void {
    this.#dialFirst(link);
    if (link.id < this.#options.id) return;
    const dialIfSilent = (): void => {
      if (this.#isCurrent(link) && !link.isConnected) this.#dialler.dialOnce(link);
    };
    setTimeout(dialIfSilent, LIMITS.newPeerDialMs).unref();
  }

  #isCurrent(link: PeerLink): boolean {
    return !this.#isClosed && this.#links.get(link.id) === link;
  }

  #isSeparatedFrom(peer: NodeId): boolean {
    return areSeparated(this.#options.partitionTable, this.#options.id, peer);
  }

  #onLost(link: PeerLink, error: Error | undefined): void {
    if (!this.#isCurrent(link)) return;
    const text = `lost node ${link.id}: ${error?.message ?? 'connection closed'}`;
    this.#options.onEvent(text, { event: 'peerLost', peer: link.id });
    if (link.id > this.#options.id && !link.isGuest) this.#dialler.dialAbsent(link);
  }

  // --- incoming connections ---

  /** Histories are compared only after the caller has been authenticated. */
  #refusalOf(hello: Hello, remote: RemotePeer): Refusal | undefined {
    const { histories } = this.#options;
    const problem = this.#problemIn(hello, remote);
    if (problem !== undefined) {
      // A new node with a wrong cluster name or certificate must not start a second cluster either.
      const exclusion = hello.to === this.#options.id ? this.#exclusionOf(hello.from) : undefined;
      return { reason: exclusion === undefined ? problem : `${problem}; ${exclusion}` };
    }
    const foreign = histories?.refusalOf(hello.from, hello.history);
    if (foreign !== undefined) return { reason: foreign, history: histories?.claim() };
    const reason = this.#refusalOfNode(hello.from, remote);
    return reason === undefined ? undefined : { reason };
  }

  #problemIn(hello: Hello, remote: RemotePeer): string | undefined {
    const { id, clusterId } = this.#options;
    if (hello.clusterId !== clusterId) {
      return `cluster '${hello.clusterId}', but this node belongs to '${clusterId}'`;
    }
    if (hello.to !== id) return otherNodeRefusal(hello.to, id);
    if (this.#isSeparatedFrom(hello.from)) return PARTITIONED;
    return this.#security.refusalOfCaller(remote, this.#hostsFor(this.#links.get(hello.from)));
  }

  #refusalOfNode(from: NodeId, remote: RemotePeer): string | undefined {
    const link = this.#links.get(from);
    return link?.refusalOf(remote, systemClock.nowMs()) ?? this.#exclusionOf(from);
  }

  #exclusionOf(from: NodeId): string | undefined {
    const isWelcome = this.#links.has(from) || this.#handler.mayBeMember(from);
    return isWelcome ? undefined : nonMemberRefusal(from);
  }

  /** A node that knows no peer has only its own host to compare with. */
  #hostsFor(link: PeerLink | undefined): KnownHosts {
    const hostsOf = ({ addresses }: PeerLink): string[] => addresses.map(({ host }) => host);
    const peers = [...this.#links.values()].flatMap(hostsOf);
    const members = peers.length > 0 ? peers : [this.#options.listenOn?.host ?? []].flat();
    return { claimed: link === undefined ? [] : hostsOf(link), members };
  }

  /** A guest has become a known peer, so its certificate can now be checked against its host. */
  #onAdopted(link: PeerLink): void {
    const { remote } = link;
    // A connected peer is dialled once that connection is lost.
    if (remote === undefined) return this.#dialIfOurs(link);
    const refusal = this.#security.refusalOfCaller(remote, this.#hostsFor(link));
    if (refusal !== undefined) link.breakOff(new Error(refusal));
  }

  #onPeer(from: NodeId, socket: FrameSocket, remote: RemotePeer): void {
    const link = this.#links.get(from) ?? this.#addLink(from, []);
    // The two nodes dialled each other at once. Both keep the connection that the higher id opened.
    const isSameRun = remote.run !== undefined && link.remote?.run === remote.run;
    if (link.isDialled && isSameRun) return socket.destroy();
    link.attach(socket, remote, (error) => {
      this.#onLost(link, error);
      // The guest may have become a known peer meanwhile.
      if (this.#isCurrent(link)) this.#dialIfOurs(link);
    });
  }
}

const describeAddresses = (addresses: readonly PeerAddress[]): string =>
  addresses.map(({ host, port }) => `${host}:${port}`).join();
