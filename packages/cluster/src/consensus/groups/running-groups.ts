import type { Membership } from '@bellwether/raft';
import {
  type DamagedFiles,
  type GroupId,
  isDiskFull,
  type SharedLog,
  type SharedLogOptions,
} from '@bellwether/storage';
import {
  readToConsensus,
  writeCommitted,
  writeToService,
} from '../../shared/channel/channel-frames.ts';
import { raftConfig } from '../channel/raft-config.ts';
import type { ConsensusTiming } from '../../shared/consensus-options.ts';
import type { ConnectingDriver } from '../driver/driver-options.ts';
import { type LogPlace, retentionFor } from '../channel/fitted-retention.ts';
import type { PlacedGroup } from '../../shared/membership/group-quorums.ts';
import { fatalMessage, type ServiceRequest, type ToService } from '../../shared/messages.ts';
import { REPAIR_LIMITS } from '../../shared/repair/limits.ts';
import { Bundle, forEachItem, THE_NODE } from '../../shared/groups/bundle.ts';
import {
  readGroupControl,
  writeControl,
  type GroupSettings,
  type GroupControl,
  type Outcome,
} from '../../shared/groups/control-messages.ts';
import { GroupHost, type GroupHostOptions } from './group-host.ts';
import { GroupReports, groupStatus } from './group-reports.ts';
import type { HostedGroup } from './hosted-group.ts';

interface RunningGroupsOptions extends Omit<GroupHostOptions, 'openLog' | 'onTurnEnd'> {
  readonly defaultGroup: ConnectingDriver;
  readonly timing: ConsensusTiming;
  readonly selfRepair?: boolean | undefined;
  readonly emptyVoter?: 'waits' | 'starts' | undefined;
  readonly place?: LogPlace;
  readonly openLog: (events: Pick<SharedLogOptions, 'onFatal' | 'onNotCompacted'>) => SharedLog;
  /** Receives the groups that an automatic change of the cluster's members must consider. */
  readonly onPinnedGroups?: (groups: readonly PlacedGroup[]) => void;
  /** Sends to the service. */
  readonly post: (message: ToService) => void;
}

/** A node's named groups in production: the GroupHost and its channel to the service. */
export class RunningGroups {
  readonly host: GroupHost;
  readonly #onPinnedGroups: RunningGroupsOptions['onPinnedGroups'];
  readonly #timing: ConsensusTiming;
  readonly #selfRepair: boolean | undefined;
  readonly #emptyVoter: RunningGroupsOptions['emptyVoter'];
  readonly #place: LogPlace | undefined;
  readonly #damagedFiles: DamagedFiles | undefined;
  readonly #outgoing: Bundle;
  readonly #reports: GroupReports;
  /** Groups whose last flush is in progress, and whether the service still waits for it. */
  readonly #closing = new Map<GroupId, 'awaited' | 'reported'>();
  /** Groups that cannot open because the disk is full. */
  readonly #deferred = new Map<GroupId, GroupSettings>();
  #retryMs = 0;

  constructor({
    post,
    openLog,
    selfRepair,
    emptyVoter,
    place,
    onPinnedGroups,
    ...options
  }: RunningGroupsOptions) {
    const onFatal = (error: Error): void => {
      options.defaultGroup.onDeparture('disk failure');
      for (const { driver } of this.host.groups.values()) driver.onDeparture('disk failure');
      post(fatalMessage(error));
    };
    const onNotCompacted = (error: unknown): void => {
      const text = `cannot compact the groups' log: ${String(error)}`;
      post({ type: 'event', text, note: { event: 'snapshotFailed' } });
    };
    this.#onPinnedGroups = onPinnedGroups;
    this.#timing = options.timing;
    this.#selfRepair = selfRepair;
    this.#emptyVoter = emptyVoter;
    this.#place = place;
    this.#damagedFiles = options.repairLog?.damagedFiles;
    this.host = new GroupHost({
      ...options,
      openLog: () => openLog({ onFatal, onNotCompacted }),
      onTurnEnd: () => this.#outgoing.flush(),
    });
    const send = (bytes: Uint8Array): void => post({ type: 'groups', bytes: bytes.slice() });
    this.#outgoing = new Bundle(send, this.host.planTurn);
    this.#reports = new GroupReports(this.host, (group, message) => this.#post(group, message));
  }

  tick(): void {
    this.host.tick();
    this.#reports.tick();
    if (this.#closing.size + this.#deferred.size > 0) this.#tickWaiting();
  }

  /** Handles a bundle from the service. */
  take(bundle: Uint8Array): void {
    forEachItem(bundle, this.#onItem);
  }

  readonly #onItem = (id: GroupId, body: Uint8Array): void => {
    if (id === THE_NODE) return this.#onControl(readGroupControl(body));
    const group = this.host.groups.get(id);
    const message = readToConsensus(body);
    if (message.type !== 'stop') return group?.driver.onRequest(message as ServiceRequest);
    this.#deferred.delete(id);
    if (group === undefined) return this.#post(id, { type: 'stopped' });
    this.#closing.set(id, 'awaited');
    this.host.close(group, () => {
      this.#reportClosed(id);
      this.#closing.delete(id);
    });
  };

  #reportClosed(id: GroupId): void {
    if (this.#closing.get(id) !== 'awaited') return;
    this.#closing.set(id, 'reported');
    this.#post(id, { type: 'stopped' });
  }

  /** On a full disk, stopping a group does not wait for space, but opening one does. */
  #tickWaiting(): void {
    if (this.host.journal?.repair?.cause === 'diskFull') {
      for (const id of this.#closing.keys()) this.#reportClosed(id);
    }
    const nowMs = this.host.clock.nowMs();
    if (nowMs < this.#retryMs) return;
    this.#retryMs = nowMs + REPAIR_LIMITS.spaceRetryMs;
    const deferred = [...this.#deferred];
    this.#deferred.clear();
    for (const [id, settings] of deferred) this.#open(id, settings);
  }

  #onControl(order: GroupControl): void {
    switch (order.type) {
      case 'open':
        return this.#open(order.group, order.settings);
      case 'place':
        return this.host.groups.get(order.group)?.moveTo(order.place);
      case 'keep':
        return this.host.keepOnly(new Set(order.groups), order.newest);
      case 'pinned':
        return this.#onPinnedGroups?.(order.groups);
      case 'assigned':
        return void (this.host.assigned = order.groups);
      case 'leave':
        return this.host.leave('shutdown', () => this.#report({ type: 'left' }));
      default:
        return order satisfies never;
    }
  }

  #open(id: GroupId, settings: GroupSettings): void {
    const { members, start, incarnation, retention, stateMachineVersion, age } = settings;
    if (this.#closing.has(id)) return void this.#deferred.set(id, settings);
    let reported: Membership | undefined;
    try {
      const group: HostedGroup = this.host.open({
        group: id,
        config: raftConfig({ id: this.host.id, timing: this.#timing, members, start }),
        incarnation,
        retention: retentionFor(this.#place, retention),
        selfRepair: this.#selfRepair,
        damagedFiles: this.#damagedFiles,
        stateMachineVersion,
        isDurable: settings.isDurable,
        leaseReads: settings.leaseReads,
        promotionChecks: settings.promotionChecks,
        age: this.#emptyVoter === 'starts' ? 'created' : age,
        service: {
          deliver: (entries) => {
            // The service must know how many voters have committed them, before it answers.
            const { membership } = group.driver.core;
            if (membership !== reported) this.#post(id, groupStatus(group));
            reported = membership;
            this.#outgoing.add(id, writeCommitted, entries);
          },
          post: (message) =>
            message.type === 'failover' ? this.#reports.add(id, message) : this.#post(id, message),
        },
        onEvent: (text, note) => this.#reports.add(id, { type: 'event', text, note }),
        onStatusChanged: () => this.#reports.onChanged(id),
        onFounded:
          age === 'founded' ? undefined : () => this.#report({ type: 'founded', group: id }),
        onPlaced: (version) => this.#report({ type: 'placed', group: id, version }),
      });
      reported = group.driver.core.membership;
      this.#post(id, groupStatus(group));
      this.#post(id, { type: 'started', recovered: group.start() });
    } catch (error) {
      if (this.#selfRepair !== false && isDiskFull(error)) this.#deferred.set(id, settings);
      else this.#post(id, fatalMessage(error));
    }
  }

  #post(group: GroupId, message: ToService): void {
    this.#outgoing.add(group, writeToService, message);
  }

  #report(outcome: Outcome): void {
    this.#outgoing.add(THE_NODE, writeControl, outcome);
  }
}
