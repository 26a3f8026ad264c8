import type { GroupId, SharedLog, SharedLogOptions } from '@bellwether/storage';
import { readToConsensus, writeCommitted, writeToService } from '../../channel/channel-frames.ts';
import { raftConfig } from '../../channel/raft-config.ts';
import type { ConsensusTiming } from '../../consensus-options.ts';
import { fatalMessage, type ServiceRequest, type ToService } from '../../messages.ts';
import { Bundle, forEachItem, THE_NODE } from '../bundle.ts';
import { readOrder, writeWord, type GroupSettings, type Order, type Outcome } from '../orders.ts';
import { GroupHost, type GroupHostOptions } from './group-host.ts';
import { GroupNews, groupStatus } from './group-news.ts';

interface Surroundings extends Omit<GroupHostOptions, 'openLog' | 'onTurnEnd'> {
  readonly timing: ConsensusTiming;
  readonly selfRepair?: boolean | undefined;
  readonly emptyVoter?: 'waits' | 'starts' | undefined;
  readonly openLog: (events: Pick<SharedLogOptions, 'onFatal' | 'onNotCompacted'>) => SharedLog;
  /** To the service. */
  readonly post: (message: ToService) => void;
}

/** The named groups of a node in production: the host, and its way to the service. */
export class RunningGroups {
  readonly host: GroupHost;
  readonly #timing: ConsensusTiming;
  readonly #selfRepair: boolean | undefined;
  readonly #emptyVoter: Surroundings['emptyVoter'];
  readonly #outgoing: Bundle;
  readonly #news: GroupNews;

  constructor({ post, openLog, selfRepair, emptyVoter, ...surroundings }: Surroundings) {
    const onFatal = (error: Error): void => post(fatalMessage(error));
    const onNotCompacted = (error: unknown): void => {
      const text = `the groups' log keeps its size: ${String(error)}`;
      post({ type: 'event', text, note: { event: 'snapshotFailed' } });
    };
    this.#timing = surroundings.timing;
    this.#selfRepair = selfRepair;
    this.#emptyVoter = emptyVoter;
    this.host = new GroupHost({
      ...surroundings,
      openLog: () => openLog({ onFatal, onNotCompacted }),
      onTurnEnd: () => this.#outgoing.flush(),
    });
    const send = (bytes: Uint8Array): void => post({ type: 'groups', bytes: bytes.slice() });
    this.#outgoing = new Bundle(send, this.host.planTurn);
    this.#news = new GroupNews(this.host, (group, message) => this.#post(group, message));
  }

  tick(): void {
    this.host.tick();
    this.#news.tick();
  }

  /** A bundle from the service. */
  take(bundle: Uint8Array): void {
    forEachItem(bundle, this.#onItem);
  }

  readonly #onItem = (id: GroupId, body: Uint8Array): void => {
    if (id === THE_NODE) return this.#onOrder(readOrder(body));
    const group = this.host.groups.get(id);
    const message = readToConsensus(body);
    if (message.type !== 'stop') return group?.driver.onRequest(message as ServiceRequest);
    const onClosed = (): void => this.#post(id, { type: 'stopped' });
    if (group === undefined) onClosed();
    else this.host.close(group, onClosed);
  };

  #onOrder(order: Order): void {
    switch (order.type) {
      case 'open':
        return this.#open(order.group, order.settings);
      case 'place':
        return this.host.groups.get(order.group)?.moveTo(order.place);
      case 'keep':
        return this.host.keepOnly(new Set(order.groups), order.newest);
      case 'placement':
        this.host.placement = order.placement;
        return;
      case 'leave':
        return this.host.leave(() => this.#tell({ type: 'left' }));
      default:
        return order satisfies never;
    }
  }

  #open(id: GroupId, settings: GroupSettings): void {
    const { members, start, incarnation, retention, stateMachineVersion, age } = settings;
    try {
      const group = this.host.open({
        group: id,
        config: raftConfig({ id: this.host.id, timing: this.#timing, members, start }),
        incarnation,
        retention,
        selfRepair: this.#selfRepair,
        stateMachineVersion,
        age: this.#emptyVoter === 'starts' ? 'created' : age,
        service: {
          deliver: (entries) => this.#outgoing.add(id, writeCommitted, entries),
          post: (message) =>
            message.type === 'failover' ? this.#news.add(id, message) : this.#post(id, message),
        },
        onEvent: (text, note) => this.#news.add(id, { type: 'event', text, note }),
        onNews: () => this.#news.onChanged(id),
        onFounded: age === 'founded' ? undefined : () => this.#tell({ type: 'founded', group: id }),
        onPlaced: (version) => this.#tell({ type: 'placed', group: id, version }),
      });
      this.#post(id, groupStatus(group));
      this.#post(id, { type: 'started', recovered: group.start() });
    } catch (error) {
      this.#post(id, fatalMessage(error));
    }
  }

  #post(group: GroupId, message: ToService): void {
    this.#outgoing.add(group, writeToService, message);
  }

  #tell(outcome: Outcome): void {
    this.#outgoing.add(THE_NODE, writeWord, outcome);
  }
}
