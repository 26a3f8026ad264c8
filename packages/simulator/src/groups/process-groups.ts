import type { ConnectingDriver, DriverOptions } from '@bellwether/cluster/testing';
import type { Transport, TransportHandler } from '@bellwether/cluster/internal';
import { GroupHost, type HostedGroup, type HostedGroupOptions } from '@bellwether/cluster/testing';
import type { RaftConfig } from '@bellwether/raft';
import { openJournalForRepair, type GroupId, type LogStoreOptions } from '@bellwether/storage';
import { ObservedTransport } from '../node/observed-transport.ts';
import type { Observer, ProcessId } from '../node/observer.ts';
import type { ServiceHost } from '../node/service-host.ts';
import type { RandomSource } from '../random.ts';

/** The resources that a process's named groups share with its default group. */
export interface ProcessParts {
  readonly options: DriverOptions;
  readonly defaultGroup: ConnectingDriver;
  readonly logPlace: LogStoreOptions;
  readonly random: RandomSource;
  readonly connect: (handler: TransportHandler) => Transport;
  readonly createService: (id: ProcessId, observer: Observer) => ServiceHost;
  readonly onFatal: (error: unknown) => void;
}

export interface ReplicaSettings extends Pick<
  HostedGroupOptions,
  'age' | 'leaseReads' | 'onFounded' | 'onPlaced'
> {
  /** The differences from the default group. */
  readonly config: Partial<RaftConfig>;
}

/** One incarnation of one group on one node. */
export interface Replica {
  readonly id: ProcessId;
  readonly group: HostedGroup;
  readonly service: ServiceHost;
  readonly observer: Observer;
}

/** The named groups of one simulated process: the production host, and a service for each. */
export class ProcessGroups {
  readonly host: GroupHost;
  readonly replicas = new Map<GroupId, Replica>();
  /** True while the program has not got as far as opening its groups. */
  isOpeningLate = false;
  readonly #parts: ProcessParts;

  constructor(parts: ProcessParts) {
    const { options, defaultGroup, logPlace, connect, onFatal } = parts;
    const directory = `${logPlace.directory}/groups`;
    this.#parts = parts;
    this.host = new GroupHost({
      id: options.config.id,
      clock: options.clock,
      random: options.random,
      timing: { ...options.detection, heartbeatTicks: options.config.heartbeatTicks },
      defaultGroup,
      handler: defaultGroup,
      connect,
      openLog: () =>
        openJournalForRepair(
          { ...logPlace, directory, onFatal, onNotCompacted: onFatal },
          { mayRepair: true, nowMs: options.clock.wallMs(), onSetAside: () => undefined },
        ),
    });
  }

  /** Call on the consensus thread. */
  open(number: GroupId, observer: Observer, settings: ReplicaSettings): Replica {
    const { options, random, createService } = this.#parts;
    const id = { nodeId: options.config.id, incarnation: random.below(2 ** 32) };
    const service = createService(id, observer);
    const group: HostedGroup = this.host.open({
      ...settings,
      group: number,
      config: { ...options.config, ...settings.config, leaseReads: false },
      service: service.port(),
      incarnation: id.incarnation,
      retention: options.retention,
      isDurable: options.isDurable,
      onEvent:
        options.onEvent && ((text, note) => options.onEvent?.(`group ${number}: ${text}`, note)),
      observe: (transport) =>
        new ObservedTransport(transport, (message) => {
          if (this.replicas.get(number)?.id === id) observer.onSend(id, group.driver, message);
        }),
    });
    const replica = { id, group, service, observer };
    observer.onStarted(id, group.driver.log);
    service.connect(group.driver);
    this.replicas.set(number, replica);
    group.start();
    return replica;
  }

  /** Call on the consensus thread. The group may be reopened after `onClosed`. */
  close(number: GroupId, onClosed: () => void): void {
    const replica = this.replicas.get(number);
    if (replica === undefined) return onClosed();
    this.replicas.delete(number);
    replica.service.close();
    replica.observer.onEnded(replica.id);
    this.host.close(replica.group, onClosed);
  }

  /** Checks the invariants after each event. Only awake groups can have changed. */
  check(): void {
    for (const { id, group, observer } of this.replicas.values()) {
      if (this.host.awake.has(group)) observer.onEvent(id, group.driver);
    }
  }

  onEnded(): void {
    for (const { id, observer } of this.replicas.values()) observer.onEnded(id);
    this.replicas.clear();
  }
}
