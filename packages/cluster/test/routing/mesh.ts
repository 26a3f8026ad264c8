import type { NodeId } from '@bellwether/raft';
import { VirtualTime } from '../../src/consensus/groups/warm-up/virtual-time.ts';
import { RoutedTransport } from '../../src/consensus/routing/routed-transport.ts';
import type { DirectTransport, SnapshotSink } from '../../src/shared/transport/transport.ts';
import type { TransportHandler } from '../../src/shared/transport/transport.ts';
import { ByteWriter } from '../../src/shared/wire/bytes.ts';
import { readMessage, writeMessage } from '../../src/shared/wire/message-codec.ts';
import type { PeerMessage } from '../../src/shared/wire/peer-message.ts';

const TICK_MS = 10;
const HEARTBEAT_TICKS = 5;
const scratch = new ByteWriter();

/** One direction of a connection. While it is cut, its frames wait. */
interface Pipe {
  frames: Uint8Array[];
  isCut: boolean;
  isOpen: boolean;
}

/** One process: the routing layer, and a record of what it told its handler. */
export class MeshNode {
  readonly id: NodeId;
  readonly transport: RoutedTransport;
  /** Such as `connected 2`. */
  readonly events: string[] = [];
  readonly log: string[] = [];
  /** Everything but heartbeats. */
  readonly received: PeerMessage[] = [];
  readonly refused = new Set<NodeId>();
  readonly inClear: NodeId[] = [];
  /** The routing layer's side of the direct connections. */
  inner!: TransportHandler;
  onSnapshot: () => SnapshotSink | undefined = () => undefined;
  onRoute: (peer: NodeId) => void = () => undefined;
  isPaused = false;
  /** An older release sends no reports, and ignores those of others. */
  isOld = false;

  constructor(id: NodeId, mesh: Mesh, history: string) {
    const note = (what: string) => (peer: NodeId) => {
      this.events.push(`${what} ${peer}`);
      if (what !== 'disconnected') this.onRoute(peer);
    };
    this.id = id;
    this.transport = new RoutedTransport(
      {
        id,
        timing: { tickMs: TICK_MS, heartbeatTicks: HEARTBEAT_TICKS },
        clock: mesh.time.clock,
        random: mesh.random,
        onEvent: (text) => this.log.push(text),
        histories: {
          claim: () => history,
          refusalOf: (_peer, claim) => (claim === history ? undefined : 'another history'),
          onConnected: () => undefined,
        },
        connect: (inner) => {
          this.inner = inner;
          return this.#directTransport(mesh);
        },
      },
      {
        onMessage: (message) => void (message.type === 'Heartbeat' || this.received.push(message)),
        onConnected: note('connected'),
        onDisconnected: note('disconnected'),
        onRerouted: note('rerouted'),
        mayBeMember: () => false,
        onSnapshot: () => this.onSnapshot(),
      },
    );
    this.transport.setPeers(mesh.ids.map((peer) => ({ id: peer, host: `node${peer}`, port: 1 })));
  }

  send(to: NodeId, bytes: Uint8Array): void {
    this.transport.send({ type: 'ServiceMessage', from: this.id, to, bytes });
    this.transport.flush();
  }

  #directTransport(mesh: Mesh): DirectTransport {
    return {
      setPeers: () => undefined,
      send: (message) => (this.isOld && isOfRouting(message) ? undefined : mesh.write(message)),
      flush: () => undefined,
      streamSnapshot: () => void this.events.push('direct snapshot'),
      isConnected: (peer) => mesh.pipe(this.id, peer).isOpen,
      isRefused: (peer) => this.refused.has(peer),
      peersInClear: () => this.inClear,
      queuedBytes: (peer) => mesh.queuedBytes(this.id, peer),
      breakOff: (peer) => mesh.time.later(() => mesh.close(this.id, peer)),
      close: () => undefined,
    };
  }
}

const isOfRouting = ({ type }: PeerMessage): boolean => type === 'LinkReport' || type === 'Relayed';

/** Nodes that exchange heartbeats over connections in memory, in virtual time. */
export class Mesh {
  readonly ids: readonly NodeId[];
  readonly time = new VirtualTime();
  hasBeats: (from: NodeId, to: NodeId) => boolean = () => true;
  readonly #nodes = new Map<NodeId, MeshNode>();
  readonly #pipes = new Map<string, Pipe>();
  #ticks = 0;
  #seed = 1;

  /** @param prepare runs before the nodes connect */
  constructor(count: number, prepare: (mesh: Mesh) => void = () => undefined) {
    this.ids = Array.from({ length: count }, (_, at) => at + 1);
    for (const id of this.ids) this.restart(id);
    prepare(this);
    for (const a of this.ids) for (const b of this.ids) if (a < b) this.open(a, b);
    this.pass(1_500);
  }

  readonly random = (): number => (this.#seed = (this.#seed * 48_271) % 0x7fffffff) / 0x7fffffff;

  node(id: NodeId): MeshNode {
    return this.#nodes.get(id)!;
  }

  /** The new process has no connections. The old one's are closed, unless they are cut. */
  restart(id: NodeId, history = 'the history'): MeshNode {
    for (const peer of this.ids) {
      const pipe = this.pipe(id, peer);
      if (pipe.isOpen && !pipe.isCut) this.close(id, peer);
      pipe.isOpen = false;
    }
    this.#nodes.set(id, new MeshNode(id, this, history));
    return this.node(id);
  }

  pipe(from: NodeId, to: NodeId): Pipe {
    const key = `${from}>${to}`;
    const pipe = this.#pipes.get(key) ?? { frames: [], isCut: false, isOpen: false };
    this.#pipes.set(key, pipe);
    return pipe;
  }

  queuedBytes(from: NodeId, to: NodeId): number {
    return this.pipe(from, to).frames.reduce((sum, { length }) => sum + length, 0);
  }

  /** Does nothing if the link is cut. */
  open(a: NodeId, b: NodeId): void {
    if (this.pipe(a, b).isCut || this.pipe(b, a).isCut) return;
    this.close(a, b);
    this.pipe(a, b).isOpen = this.pipe(b, a).isOpen = true;
    this.node(a).inner.onConnected(b);
    this.node(b).inner.onConnected(a);
  }

  close(a: NodeId, b: NodeId): void {
    for (const [from, to] of [[a, b] as const, [b, a] as const]) {
      const pipe = this.pipe(from, to);
      const { isOpen } = pipe;
      Object.assign(pipe, { frames: [], isOpen: false });
      if (isOpen) this.node(from).inner.onDisconnected(to);
    }
  }

  cut(a: NodeId, b: NodeId): void {
    this.pipe(a, b).isCut = this.pipe(b, a).isCut = true;
  }

  heal(a: NodeId, b: NodeId): void {
    this.pipe(a, b).isCut = this.pipe(b, a).isCut = false;
  }

  write(message: PeerMessage): void {
    const pipe = this.pipe(message.from, message.to);
    scratch.reset();
    writeMessage(scratch, message);
    if (pipe.isOpen) pipe.frames.push(scratch.view().slice());
  }

  pass(ms: number): void {
    for (let left = ms; left > 0; left -= TICK_MS) {
      this.#ticks += 1;
      this.time.pass(TICK_MS);
      for (const node of this.#nodes.values()) if (!node.isPaused) this.#tick(node);
      this.deliver();
    }
  }

  /** @returns the time until `isDone`, or Infinity after 100 s */
  msUntil(isDone: () => boolean): number {
    for (let ms = 0; ms < 100_000; ms += TICK_MS) {
      if (isDone()) return ms;
      this.pass(TICK_MS);
    }
    return Infinity;
  }

  deliver(): void {
    for (let isMoving = true; isMoving; this.time.run()) {
      isMoving = false;
      for (const from of this.ids) {
        for (const to of this.ids) isMoving = this.#deliverOne(from, to) || isMoving;
      }
    }
  }

  #tick({ id: from, transport }: MeshNode): void {
    for (const to of this.#ticks % HEARTBEAT_TICKS === 0 ? this.ids : []) {
      if (this.hasBeats(from, to))
        transport.send({ type: 'Heartbeat', from, to, term: 1, commit: 0, round: 0 });
    }
    transport.onTimer();
  }

  #deliverOne(from: NodeId, to: NodeId): boolean {
    const pipe = this.pipe(from, to);
    const node = this.node(to);
    const frame = pipe.isCut || node.isPaused ? undefined : pipe.frames.shift();
    if (frame === undefined) return false;
    const message = readMessage(frame, from, to)!;
    if (node.isOld && isOfRouting(message)) return true;
    if (this.pipe(to, from).isOpen) node.inner.onMessage(message);
    return true;
  }
}
