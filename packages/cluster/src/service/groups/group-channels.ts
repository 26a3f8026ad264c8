import type { GroupId } from '@bellwether/storage';
import { readToService, writeToConsensus } from '../../shared/channel/channel-frames.ts';
import type { ChannelHandlers, ConsensusChannel } from '../channel/consensus-channel.ts';
import type { ToConsensus, ToService } from '../../shared/messages.ts';
import { Bundle, forEachItem, THE_NODE } from '../../shared/groups/bundle.ts';
import {
  type GroupControl,
  type GroupSettings,
  type Outcome,
  readOutcome,
  writeControl,
} from '../../shared/groups/control-messages.ts';

/** Rounds for which a group keeps doing its periodic work after its last message. */
const LINGERING_ROUNDS = 4;

const FOR_ALL_GROUPS = new Set<ToService['type']>(['fatal', 'stopped', 'silence']);

interface End {
  readonly handlers: ChannelHandlers;
  readonly periodic: ReadonlySet<() => void>;
  readonly onClosed: () => void;
}

/**
 * Multiplexes the groups' channels over one. It is itself the default group's channel, whose
 * messages pass unchanged. The named groups' messages of one turn cross as one bundle.
 */
export class GroupChannels implements ConsensusChannel {
  readonly isCopying: ConsensusChannel['isCopying'];
  readonly afterInput: ConsensusChannel['afterInput'];
  onOutcome: (outcome: Outcome) => void = () => {};
  /** Called when the default group reports its status, every `statusIntervalMs`. */
  onStatus: () => void = () => {};
  readonly #inner: ConsensusChannel;
  readonly #ends = new Map<GroupId, End>();
  /** The active groups, with their remaining rounds. */
  readonly #active = new Map<End, number>();
  readonly #outgoing: Bundle;
  #actions: (() => void)[] = [];
  #isTurnPlanned = false;

  constructor(inner: ConsensusChannel) {
    this.#inner = inner;
    this.isCopying = inner.isCopying;
    this.afterInput = inner.afterInput;
    const send = (view: Uint8Array): void => {
      const bytes = view.slice();
      inner.post({ type: 'groups', bytes }, [bytes.buffer]);
    };
    this.#outgoing = new Bundle(send, () => this.#planTurn());
  }

  open(handlers: ChannelHandlers): void {
    this.#inner.open({
      onMessage: (message) => {
        if (message.type === 'groups') return forEachItem(message.bytes, this.#onItem);
        handlers.onMessage(message);
        if (message.type === 'status') this.#onRound();
        if (FOR_ALL_GROUPS.has(message.type)) this.#deliverToAll(message);
      },
      onMessageAtExit: (message) => {
        if (message.type === 'groups') return forEachItem(message.bytes, this.#onItemAtExit);
        handlers.onMessageAtExit?.(message);
        if (message.type === 'status') this.onStatus();
      },
      onError: (error) => {
        handlers.onError(error);
        for (const end of this.#ends.values()) end.handlers.onError(error);
      },
      onExit: () => {
        handlers.onExit();
        this.#deliverToAll({ type: 'stopped' });
      },
    });
  }

  post(message: ToConsensus, transfer?: readonly ArrayBuffer[]): void {
    this.#inner.post(message, transfer);
  }

  soon(action: () => void): void {
    this.#inner.soon(action);
  }

  every(intervalMs: number, action: () => void): () => void {
    return this.#inner.every(intervalMs, action);
  }

  pollAtExit(): void {
    this.#inner.pollAtExit?.();
    this.#outgoing.flush();
  }

  terminate(): void {
    this.#inner.terminate();
  }

  order(order: GroupControl): void {
    this.#outgoing.add(THE_NODE, writeControl, order);
  }

  /**
   * The channel's `every` has no timer: it runs with the node's reports while the group is active.
   */
  channelOf(group: GroupId, settings: GroupSettings, onClosed: () => void): ConsensusChannel {
    const periodic = new Set<() => void>();
    const post = (message: ToConsensus): void => {
      if (message.type === 'renewHold') this.#inner.post({ ...message, group });
      else this.#outgoing.add(group, writeToConsensus, message);
    };
    return {
      open: (handlers) => {
        this.#ends.set(group, { handlers, periodic, onClosed });
        this.order({ type: 'open', group, settings });
      },
      post,
      soon: (action) => {
        this.#actions.push(action);
        this.#planTurn();
      },
      every: (_intervalMs, action) => {
        periodic.add(action);
        return () => periodic.delete(action);
      },
      terminate: () => post({ type: 'stop' }),
    };
  }

  #planTurn(): void {
    if (this.#isTurnPlanned) return;
    this.#isTurnPlanned = true;
    this.#inner.soon(this.#turn);
  }

  readonly #turn = (): void => {
    for (const action of this.#actions) action();
    this.#actions = [];
    this.#isTurnPlanned = false;
    this.#outgoing.flush();
  };

  readonly #onItem = (group: GroupId, body: Uint8Array): void => {
    if (group === THE_NODE) this.onOutcome(readOutcome(body));
    else this.#deliver(group, readToService(body));
  };

  readonly #onItemAtExit = (group: GroupId, body: Uint8Array): void => {
    if (group === THE_NODE) this.onOutcome(readOutcome(body));
    else this.#ends.get(group)?.handlers.onMessageAtExit?.(readToService(body));
  };

  #deliver(group: GroupId, message: ToService): void {
    const end = this.#ends.get(group);
    if (end === undefined) return;
    this.#active.set(end, LINGERING_ROUNDS);
    end.handlers.onMessage(message);
    if (message.type !== 'stopped') return;
    this.#ends.delete(group);
    end.onClosed();
  }

  #deliverToAll(message: ToService): void {
    for (const group of this.#ends.keys()) this.#deliver(group, message);
  }

  #onRound(): void {
    for (const [end, rounds] of this.#active) {
      if (rounds === 1) this.#active.delete(end);
      else this.#active.set(end, rounds - 1);
      for (const action of end.periodic) action();
    }
    this.onStatus();
  }
}
