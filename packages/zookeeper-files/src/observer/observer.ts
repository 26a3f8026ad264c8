import { JuteReader, JuteWriter, ProtocolError } from '@bellwether/protocol';
import { ByteWindow } from '../byte-window.ts';
import type { ReplayTree } from '../replay.ts';
import { readTransaction } from '../transaction-codec.ts';
import { epochOf, zxidText } from '../zxid.ts';
import { LiveReplay } from './live-replay.ts';
import { encodePacket, PacketType, takePacket, type Packet } from './packets.ts';
import { SentSnapshot } from './sent-snapshot.ts';

/** The copy has diverged from the leader's tree, so the next connection must start without it. */
export class ObserverError extends Error {
  override readonly name = 'ObserverError';
}

export interface ObserverHost<Tree extends ReplayTree> {
  /** Must differ from every ensemble member's id, because a leader counts its quorum by id. */
  readonly serverId: number;
  /** The copy from the previous connection. It is updated, unless the leader sends a snapshot. */
  readonly copy: LiveReplay<Tree> | undefined;
  newTree(): Tree;
  send(bytes: Uint8Array): void;
  /**
   * From now on, `copy` is exact after each transaction. `members` is in zoo.cfg format; 3.4 sends
   * none.
   */
  onUpToDate(copy: LiveReplay<Tree>, members: Uint8Array): void;
  /** The membership has changed. Reconnect to learn the new members. */
  onReconfig(): void;
}

const PROTOCOL_VERSION = 0x1_0000;
/** An epoch of -1, so that this learner does not count towards any election. */
const NO_EPOCH = new Uint8Array(4).fill(0xff);
/** Size of the field that precedes a reconfig record. */
const NEXT_LEADER_BYTES = 8;

/**
 * One connection to a leader of ZooKeeper 3.4 to 3.9, as an observer outside its configuration.
 *
 *   observer  OBSERVERINFO          ACKEPOCH                                    ACK                 PING
 *   leader               LEADERINFO       SNAP | DIFF, (PROPOSAL COMMIT)*, NEWLEADER  UPTODATE, INFORM* PING
 */
export class Observer<Tree extends ReplayTree> {
  /** The epoch of the leader; undefined until it has answered. */
  epoch: number | undefined;
  /** The leader's last proposed zxid, as of its last ping. */
  proposedZxid = 0;
  isUpToDate = false;
  readonly #host: ObserverHost<Tree>;
  readonly #window = new ByteWindow();
  readonly #reader = new JuteReader();
  #copy: LiveReplay<Tree> | undefined;
  #snapshot: SentSnapshot | undefined;
  /** The last proposal. Its COMMIT follows immediately, or an INFORM repeats it. */
  #proposal: Packet | undefined;
  #members = new Uint8Array(0);

  constructor(host: ObserverHost<Tree>) {
    this.#host = host;
  }

  /** Call when the connection is established. */
  begin(): void {
    const info = new JuteWriter();
    info.writeLong(this.#host.serverId);
    info.writeInt(PROTOCOL_VERSION);
    this.#host.send(encodePacket(PacketType.observerInfo, 0, info.view()));
  }

  /**
   * Consumes the next chunk from the leader, which the caller may reuse afterwards.
   *
   * @throws ObserverError; ProtocolError; ZookeeperFileError
   */
  feed(chunk: Uint8Array): void {
    this.#window.add(chunk);
    while (this.#snapshot?.take() ?? true) {
      this.#snapshot = undefined;
      const packet = takePacket(this.#window);
      if (packet === undefined) break;
      if (this.#copy === undefined) this.#greet(packet);
      else this.#follow(packet, this.#copy);
    }
    this.#window.release();
  }

  #greet({ type, zxid }: Packet): void {
    const host = this.#host;
    switch (type) {
      case PacketType.leaderInfo:
        this.epoch = epochOf(zxid);
        return host.send(encodePacket(PacketType.ackEpoch, host.copy?.zxid ?? 0, NO_EPOCH));
      case PacketType.snap:
        this.#copy = new LiveReplay(host.newTree(), zxid);
        this.#snapshot = new SentSnapshot(this.#window, zxid, this.#copy);
        return;
      case PacketType.diff:
        this.#copy = host.copy ?? new LiveReplay(host.newTree(), 0);
        if (host.copy === undefined) this.#copy.beginEmpty();
        return;
      case PacketType.trunc:
        // 3.4 sends TRUNC even if there is nothing to truncate.
        if (zxid === host.copy?.zxid) return void (this.#copy = host.copy);
        throw new ObserverError(`the leader has truncated its log to ${zxidText(zxid)}`);
      default:
        throw unexpected(type);
    }
  }

  #follow(packet: Packet, copy: LiveReplay<Tree>): void {
    const { type, zxid, data } = packet;
    switch (type) {
      case PacketType.inform:
        return this.#apply(data, copy);
      case PacketType.informAndActivate:
        this.#apply(data.subarray(NEXT_LEADER_BYTES), copy);
        return this.#host.onReconfig();
      case PacketType.proposal:
        return void (this.#proposal = { type, zxid, data: new Uint8Array(data) });
      case PacketType.commit:
        if (this.#proposal?.zxid !== zxid) throw unexpected(type);
        return this.#apply(this.#proposal.data, copy);
      case PacketType.newLeader:
        this.#members = new Uint8Array(data);
        return this.#host.send(encodePacket(PacketType.ack, zxid));
      case PacketType.upToDate:
        checkExact(copy);
        this.isUpToDate = true;
        return this.#host.onUpToDate(copy, this.#members);
      case PacketType.ping:
        this.proposedZxid = zxid;
        // Until then the leader expects the ACK, and disconnects on anything else.
        if (this.isUpToDate) this.#host.send(encodePacket(type, zxid));
        return;
      default:
        throw unexpected(type);
    }
  }

  #apply(record: Uint8Array, copy: LiveReplay<Tree>): void {
    const transaction = readTransaction(this.#reader.reset(record, 0, record.length));
    if (!copy.apply(transaction)) {
      const range = `${zxidText(copy.zxid)} and ${zxidText(transaction.zxid)}`;
      throw new ObserverError(`transactions are missing between ${range}`);
    }
    // A snapshot is fuzzy, so the copy is not exact until UPTODATE.
    if (copy === this.#host.copy || this.isUpToDate) checkExact(copy);
  }
}

function checkExact({ digest, zxid, withoutAcl }: LiveReplay<ReplayTree>): void {
  if (digest === 'differs') {
    throw new ObserverError(`the digest differs from the leader's at ${zxidText(zxid)}`);
  }
  if (withoutAcl.size > 0) throw new ObserverError(`no ACL is known for ${[...withoutAcl][0]}`);
}

const unexpected = (type: number): ProtocolError =>
  new ProtocolError('badOperation', `unexpected packet of type ${type}`);
