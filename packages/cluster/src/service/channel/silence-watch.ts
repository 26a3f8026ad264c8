import { NO_NODE, type Term } from '@bellwether/raft';
import { LIMITS } from '../../shared/limits.ts';
import type { ToService } from '../../shared/messages.ts';
import type { Leadership, NodeStatus, PeerStatus } from '../../shared/service.ts';
import type { ChannelHandlers, ConsensusChannel } from './consensus-channel.ts';

/** The first status after a silence is sent before the consensus has read its peers' messages. */
const STATUSES_TO_RECOVER = 2;

/**
 * Adds `silence` messages to those of a started consensus while it sends none of its own. It counts
 * checks rather than time, so a pause of the whole node or of this event loop counts as one check.
 */
export class SilenceWatch implements ChannelHandlers {
  readonly #inner: ChannelHandlers;
  readonly #loop: Pick<ConsensusChannel, 'every'>;
  #stopChecks: (() => void) | undefined;
  #isHeard = true;
  #silentMs = 0;
  /** Above 0 from the report of a silence until the report of its end. */
  #statusesAwaited = 0;

  constructor(inner: ChannelHandlers, loop: Pick<ConsensusChannel, 'every'>) {
    this.#inner = inner;
    this.#loop = loop;
  }

  onMessage(message: ToService): void {
    const { type } = message;
    this.#isHeard = true;
    if (type === 'started') {
      this.#stopChecks = this.#loop.every(LIMITS.silenceCheckMs, () => this.#check());
    } else if (type === 'stopped' || type === 'fatal') this.#stopChecks?.();
    this.#inner.onMessage(message);
    if (type === 'status' && this.#statusesAwaited > 0) this.#recover();
  }

  onMessageAtExit(message: ToService): void {
    this.#inner.onMessageAtExit?.(message);
  }

  onError(error: Error): void {
    this.#stopChecks?.();
    this.#inner.onError(error);
  }

  onExit(): void {
    this.#stopChecks?.();
    this.#inner.onExit();
  }

  #check(): void {
    this.#silentMs = this.#isHeard ? 0 : this.#silentMs + LIMITS.silenceCheckMs;
    this.#isHeard = false;
    if (this.#silentMs < LIMITS.silentAfterMs) return;
    this.#statusesAwaited = STATUSES_TO_RECOVER;
    this.#inner.onMessage({ type: 'silence', silentMs: this.#silentMs });
  }

  #recover(): void {
    this.#statusesAwaited -= 1;
    if (this.#statusesAwaited === 0) this.#inner.onMessage({ type: 'silence', silentMs: 0 });
  }
}

export const SILENCE_TEXT = "the node's consensus is not responding";

/** The reason why the node is not ready, if its consensus is silent. */
export function silenceOf(status: NodeStatus | undefined): string | undefined {
  return status?.consensusSilentMs === undefined ? undefined : SILENCE_TEXT;
}

export function withoutLeader(term: Term): Leadership {
  return { role: 'follower', term, leaderId: NO_NODE, isServing: false };
}

/** The last status of a silent consensus, as that of a node that is cut off from its peers. */
export function silentStatus(last: NodeStatus, term: Term, silentMs: number): NodeStatus {
  const leadership = withoutLeader(term);
  const { role, leaderId } = leadership;
  return {
    ...last,
    consensusSilentMs: silentMs,
    leadership,
    raft: { ...last.raft, role, leaderId },
    vitals: { ...last.vitals, role },
    peers: last.peers.map((peer) => unheard(peer, silentMs)),
    leaderSilence: undefined,
  };
}

function unheard(peer: PeerStatus, forMs: number): PeerStatus {
  const { vitals, silentMs, link } = peer;
  return {
    ...peer,
    connected: false,
    vitals: vitals && { ...vitals, ageMs: vitals.ageMs + forMs },
    silentMs: silentMs === undefined ? undefined : silentMs + forMs,
    link: link && { ...link, state: 'down', via: [] },
  };
}
