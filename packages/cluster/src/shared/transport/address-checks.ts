import type { NodeId } from '@bellwether/raft';
import { systemClock } from '../clock.ts';
import { THE_NODE } from '../groups/bundle.ts';
import { LIMITS } from '../limits.ts';
import type { OnEvent } from '../log-note.ts';
import type { SnapshotOffer } from '../wire/peer-message.ts';
import type { Dialler } from './dialler.ts';
import type { PeerLink } from './peer-link.ts';
import { bracketed } from './remote-peer.ts';
import { OFFER_DECLINED } from './snapshot-stream.ts';
import type { AddressCheck, AddressFault, PeerAddress } from './transport.ts';

/** The attempts to reach one run of a peer at one address. */
interface Attempts {
  readonly subject: string;
  /** Infinity while one is under way. */
  nextMs: number;
  failures: number;
  fault?: AddressFault;
}

/**
 * Finds out whether peers answer at their addresses. A connection does not show that: the peer may
 * have opened it, or this node may have fallen back on another address.
 */
export class AddressChecks {
  readonly #ownId: NodeId;
  readonly #dialler: Pick<Dialler, 'open'>;
  readonly #onEvent: OnEvent;
  readonly #attempts = new WeakMap<PeerLink, Attempts>();

  constructor(ownId: NodeId, dialler: Pick<Dialler, 'open'>, onEvent: OnEvent) {
    this.#ownId = ownId;
    this.#dialler = dialler;
    this.#onEvent = onEvent;
  }

  /** Returns what is known so far, and starts the next attempt if it is due. */
  check(link: PeerLink, address: PeerAddress): AddressCheck {
    if (link.hasAnsweredAt(address)) {
      this.#attempts.delete(link);
      return 'reached';
    }
    const subject = `${textOf(address)} ${link.remote?.run}`;
    const known = this.#attempts.get(link);
    const attempts = known?.subject === subject ? known : { subject, nextMs: 0, failures: 0 };
    this.#attempts.set(link, attempts);
    if (systemClock.nowMs() >= attempts.nextMs) this.#attempt(link, address, attempts);
    return attempts.fault ?? 'pending';
  }

  #attempt(link: PeerLink, address: PeerAddress, attempts: Attempts): void {
    const run = link.remote?.run;
    const onFailed = ({ message }: Error): void => {
      attempts.nextMs = systemClock.nowMs() + LIMITS.addressCheckMs;
      if (this.#attempts.get(link) !== attempts) return;
      if (message.endsWith(OFFER_DECLINED)) return link.onAnswered(address, run);
      if ((attempts.failures += 1) < LIMITS.addressChecksFailedMin) return;
      const fault = faultOf(link, address, message);
      if (attempts.fault === undefined) {
        this.#onEvent(faultText(link, fault), { event: 'wrongAddress', peer: link.id });
      }
      attempts.fault = fault;
    };
    attempts.nextMs = Infinity;
    const offer = uselessOffer(this.#ownId, link.id);
    this.#dialler.open(
      link,
      { offer, address },
      { onReady: (socket) => socket.destroy(), onFailed },
    );
  }
}

/**
 * A snapshot of a group that cannot exist. Every release declines it only after all checks of the
 * handshake, and keeps its connection of messages, which any other hello might replace.
 */
function uselessOffer(from: NodeId, to: NodeId): SnapshotOffer {
  const membership = { voters: [from], votersOutgoing: [], learners: [] };
  const snapshot = { index: 0, term: 0, membership };
  return { type: 'InstallSnapshot', from, to, term: 0, snapshot, group: THE_NODE };
}

const textOf = ({ host, port }: PeerAddress): string => `${bracketed(host)}:${port}`;

function faultOf(link: PeerLink, address: PeerAddress, reason: string): AddressFault {
  const fault = { address: textOf(address), reason, listensAt: link.remote?.address };
  return link.addresses.some((it) => link.hasAnsweredAt(it))
    ? { ...fault, hasFallback: true }
    : fault;
}

function faultText({ id }: PeerLink, { address, reason, listensAt = address }: AddressFault) {
  const actual = listensAt === address ? '' : ` It listens at ${listensAt}.`;
  return (
    `node ${id} is running, but cannot be reached at its address in the member list, ${address} ` +
    `(${reason}).${actual} A new member gets no vote until that address is corrected or reachable`
  );
}
