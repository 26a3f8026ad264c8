import { foreignLeader } from '../driver/foreign-leader.ts';
import { getHeapStatistics } from 'node:v8';
import { isMainThread } from 'node:worker_threads';
import { LoopDelay } from '@bellwether/basics';
import type { LogStore } from '@bellwether/storage';
import { systemClock } from '../../shared/clock.ts';
import { ConsensusDriver } from '../driver/driver.ts';
import type { ServicePort } from '../driver/service-port.ts';
import { retentionFor } from './fitted-retention.ts';
import { statusOf } from '../driver/status.ts';
import { RunningGroups } from '../groups/running-groups.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import type { History } from '../history/history.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import { FirstElection } from '../../shared/membership/first-election.ts';
import type { Members } from '../../shared/membership/members.ts';
import { warmUpGroups } from '../groups/warm-up/warm-up.ts';
import { NodeFiles } from '../repair/node-files.ts';
import { openWhenSpace } from '../repair/wait-for-space.ts';
import { RoutedTransport, type RoutedTransportOptions } from '../routing/routed-transport.ts';
import { afterInput, asInput } from '../../shared/transport/input.ts';
import { TcpTransport } from '../../shared/transport/tcp-transport.ts';
import type { Transport, TransportHandler } from '../../shared/transport/transport.ts';
import type { ConsensusOptions } from '../../shared/consensus-options.ts';
import { fatalMessage, type ToConsensus, type ToService } from '../../shared/messages.ts';
import { DeferredReports } from './deferred-reports.ts';
import { hasSharedLog, openSharedLog, type NodeLog } from './open-log.ts';
import { QuietSnapshots } from './quiet-snapshots.ts';
import { raftConfig } from './raft-config.ts';
import { StatusPace } from './status-pace.ts';
import { Ticker } from './ticker.ts';
import { residentBytes } from '../../shared/channel/resident-bytes.ts';
import { YoungCollector } from '../../shared/channel/young-collector.ts';

/** The channel to the service, which runs on another thread or in another process. */
export interface ServiceEnd extends ServicePort {
  /** Closes the channel after the last message. */
  close(): void;
}

/**
 * A node's consensus in production: Raft core, log, peers and heartbeats. It runs apart from the
 * service, so its heap and GC pauses stay small, and neither a large state machine nor user code
 * can delay a heartbeat.
 */
export class RunningConsensus {
  readonly #options: ConsensusOptions;
  readonly #end: ServiceEnd;
  readonly #reports: DeferredReports;
  readonly #log: LogStore;
  readonly #files: NodeFiles;
  readonly #driver: ConsensusDriver;
  #transport: TcpTransport | undefined;
  #routes: RoutedTransport | undefined;
  /** Created together with the transport, during the driver's construction. */
  #groups!: RunningGroups;
  readonly #ticks: Ticker;
  readonly #delay: LoopDelay;
  readonly #timers: NodeJS.Timeout[] = [];
  #warmUp: Generator<void> | undefined = warmUpGroups();
  #reportedMembers: Members | undefined;
  #isLeaving = false;
  #isStopping = false;

  /** Takes ownership of the log, and closes it on stop. */
  constructor(options: ConsensusOptions, opened: NodeLog, end: ServiceEnd) {
    this.#options = options;
    this.#end = end;
    this.#reports = new DeferredReports(
      (message) => end.post(message),
      () => this.#status(),
    );
    this.#log = opened.log;
    this.#delay = new LoopDelay(options.timing.tickMs);
    this.#files = new NodeFiles(options, opened, () => this.#groups.host, this.#onEvent);
    this.#reportRecovery();
    this.#driver = this.#makeDriver(opened, {
      deliver: (entries) => end.deliver(entries),
      post: (message) => this.#post(message),
    });
    const holdsLease = (): boolean => this.#hasLeases && this.#driver.core.role === 'leader';
    const tick = (): void => {
      this.#driver.tick();
      this.#groups.tick();
    };
    this.#ticks = new Ticker(options.timing.tickMs, tick, systemClock.nowMs(), holdsLease);
  }

  /** Listens for peers and starts the driver. Reports success or failure to the service. */
  async start(): Promise<void> {
    try {
      // Opening the shared log blocks, so do it before any peer relies on this node.
      const useLog = () => this.#isStopping || this.#groups.host.useLog();
      if (hasSharedLog(this.#options)) await openWhenSpace(useLog, this.#options, this.#onEvent);
      await this.#transport?.listen();
      // A stop during the wait has closed the log, but not the port that was opened since.
      if (this.#isStopping) return this.#transport?.close();
      const recovered = this.#driver.start();
      this.#startTimers();
      this.#reports.sendStatus();
      this.#end.post({ type: 'started', recovered });
    } catch (error) {
      this.#end.post(fatalMessage(error));
    }
  }

  #startTimers(): void {
    const { tickMs } = this.#options.timing;
    const collector = new YoungCollector();
    const onTimer = (): void => {
      const nowMs = systemClock.nowMs();
      this.#delay.onTimer(nowMs);
      this.#ticks.onTimer(nowMs);
      this.#routes?.onTimer();
      this.#files.tick(nowMs, this.#driver.core);
      collector.poll();
      this.#continueWarmUp();
    };
    const pace = new StatusPace(this.#driver, this.#options.timing);
    const report = (): void => {
      if (pace.isDue(this.#groups.host.groups.size)) this.#reports.sendStatus();
    };
    this.#timers.push(
      setInterval(asInput, tickMs, onTimer, undefined),
      setInterval(report, LIMITS.statusIntervalMs),
    );
    if (this.#options.snapshotsWhenQuiet === true) {
      const snapshots = new QuietSnapshots(this.#driver.snapshots, this.#log);
      this.#timers.push(setInterval(() => snapshots.poll(this.#peersAway), LIMITS.quietMs));
    }
  }

  /** Handles a message from the service. */
  onMessage(message: ToConsensus): void {
    if (this.#isStopping && (message.type === 'groups' || message.type === 'earlyRestore')) return;
    if (message.type === 'readIndex') this.#makeUpLeaseTime();
    if (message.type === 'stop') this.#stop();
    else if (message.type === 'groups') this.#groups.take(message.bytes);
    else if (message.type === 'earlyRestore') this.#driver.restorer.onEarly(message);
    else if (message.type === 'renewCertificates')
      this.#transport?.renewCertificates(message.material);
    else if (message.type === 'setAddresses') this.#transport?.setAddresses(message.addresses);
    else if (message.type === 'renewHold' && message.group !== undefined)
      this.#groups.host.groups.get(message.group)?.driver.onRequest(message);
    else this.#driver.onRequest(message);
  }

  /**
   * The service has died. A leader first hands over, if that is quick. It stays until its successor
   * serves, because it may be needed to elect the successor and commit its first entry.
   */
  onServiceGone(): void {
    if (this.#isLeaving || this.#isStopping) return;
    this.#isLeaving = true;
    this.#driver.leave('crash', () => this.#groups.host.leave('crash', () => this.#stop()));
  }

  /** Each step of the service's hand-over waits for a status, and delays the end of the process. */
  onServiceExiting(): void {
    // The latest question may be among the messages that the service never reads.
    this.#driver.onRequest({ type: 'answer' });
    this.#timers.push(setInterval(() => this.#reports.sendStatus(), LIMITS.exitStatusMs));
    this.#reports.sendStatus();
  }

  /** A node with many groups warms up once, while the groups are mostly quiescent. */
  #continueWarmUp(): void {
    const { groups, awake } = this.#groups.host;
    if (groups.size < GROUP_LIMITS.warmUpGroupsMin || awake.size > groups.size / 4) return;
    const untilMs = systemClock.nowMs() + GROUP_LIMITS.warmUpStepMs;
    while (this.#warmUp !== undefined && systemClock.nowMs() < untilMs) {
      if (this.#warmUp.next().done === true) this.#warmUp = undefined;
    }
  }

  #post(message: ToService): void {
    if (message.type === 'failover') return this.#reports.add(message);
    if (message.type === 'fatal') this.#reports.flush();
    // After a read barrier, the service relies on the members in its status.
    const isBarrier = message.type === 'readIndex';
    if (isBarrier && this.#driver.membership.members !== this.#reportedMembers)
      this.#reports.sendStatus();
    this.#end.post(message);
    if (message.type === 'leadership') this.#reports.addStatus();
  }

  get #peersAway(): number {
    const { membership, transport } = this.#driver;
    return membership.peers.filter(({ id }) => !transport.isConnected(id)).length;
  }

  get #hasLeases(): boolean {
    return this.#options.leaseReads === true;
  }

  readonly #onEvent: OnEvent = (text, note) => {
    this.#reports.add({ type: 'event', text, note });
  };

  #reportRecovery(): void {
    const { repaired, isRestarted } = this.#log.recovery;
    if (repaired !== undefined) {
      const { file, offset, bytes } = repaired;
      this.#onEvent(
        `repaired the torn end of ${file}: ${bytes} bytes from offset ${offset} removed`,
        { event: 'logRepaired' },
      );
    }
    if (isRestarted) {
      this.#onEvent('the log was restarted after a newer snapshot', { event: 'logRestarted' });
    }
  }

  #makeDriver({ history, guard }: NodeLog, service: ServicePort): ConsensusDriver {
    const options = this.#options;
    const onEvent = this.#onEvent;
    const { damagedFiles } = this.#files;
    return new ConsensusDriver({
      config: raftConfig(options),
      log: this.#log,
      history,
      service,
      clock: systemClock,
      planWork: (work) => this.#planWork(work),
      random: Math.random,
      incarnation: options.incarnation,
      retention: retentionFor(options, options.retention),
      selfRepair: options.selfRepair,
      removeDeadAfterMs: options.removeDeadAfterMs,
      replaceDeadAfterMs: options.replaceDeadAfterMs,
      promotionChecks: options.promotionChecks,
      zone: options.zone ?? options.members.find((member) => member.id === options.id)?.zone,
      stateMachineVersion: options.stateMachineVersion,
      isDurable: options.isDurable,
      hasWitness: options.hasWitness,
      seeds: options.members.filter(({ port: peerPort }) => peerPort > 0),
      detection: options.timing,
      placement: options.placement,
      damagedFiles,
      onEvent,
      connect: (defaultGroup) => {
        this.#groups = new RunningGroups({
          id: options.id,
          timing: options.timing,
          selfRepair: options.selfRepair,
          emptyVoter: options.emptyVoter,
          place: options,
          clock: systemClock,
          afterInput,
          random: Math.random,
          openLog: (events) => openSharedLog(options, guard, events, onEvent),
          repairLog: { onEvent, damagedFiles },
          defaultGroup,
          onPinnedGroups: (groups) => this.#driver.membership.onPinnedGroups(groups),
          handler: this.#guarded(defaultGroup),
          post: (message) => this.#post(message),
          connect: (router) => this.#connect(router, defaultGroup.history),
        });
        return this.#groups.host.transport;
      },
    });
  }

  #connect(router: TransportHandler, history: History): Transport {
    const { identity, addresses } = history;
    const options = { ...this.#options, mayDial: addresses.mayDial, bootstrap: history };
    const onEvent = this.#onEvent;
    const routing: RoutedTransportOptions = {
      id: options.id,
      timing: options.timing,
      clock: systemClock,
      random: Math.random,
      histories: identity,
      onEvent,
      connect: (handler, histories) =>
        (this.#transport = new TcpTransport({ ...options, histories, onEvent }, handler)),
    };
    return (this.#routes = new RoutedTransport(routing, router));
  }

  /**
   * With several writes in flight, more input is likely to be waiting, so that is read first. A
   * single write skips the event loop round.
   */
  #planWork(work: () => void): void {
    const { lastIndex, commitIndex } = this.#driver.core;
    if (lastIndex - commitIndex > 1) systemClock.soon(work);
    else afterInput(work);
  }

  #status(): ToService {
    this.#reportedMembers = this.#driver.membership.members;
    const { used_heap_size: heapBytes, heap_size_limit: heapBytesMax } = getHeapStatistics();
    const loop = {
      delayMs: this.#delay.ms.measured,
      heapBytes,
      heapBytesMax,
      residentBytes: isMainThread ? residentBytes() : undefined,
    };
    return { type: 'status', status: { ...this.#files.addTo(statusOf(this.#driver)), loop } };
  }

  #stop(): void {
    if (this.#isStopping) return;
    this.#isStopping = true;
    this.#driver.stop();
    for (const timer of this.#timers) clearInterval(timer);
    for (const { driver } of this.#groups.host.groups.values()) driver.stop();
    this.#files.stop(() => this.#closeLogs());
  }

  #closeLogs(): void {
    const onClosed = (): void => {
      this.#reports.flush();
      this.#end.post({ type: 'stopped' });
      this.#end.close();
    };
    this.#log.upkeep.stopWaiting();
    // Keeps the last write from being mistaken for a torn one at the next start.
    this.#log.confirm();
    this.#groups.host.stop(() => this.#log.flush(() => this.#log.close(onClosed)));
  }

  /**
   * A lease expires by the clock, even while this thread is paused. So missed ticks are made up
   * before handling any request that a lease could answer.
   */
  #makeUpLeaseTime(): void {
    if (this.#hasLeases) this.#ticks.onTimer(systemClock.nowMs());
  }

  /** Stops the node because continuing would be unsafe. An operator has to intervene. */
  refuse(error: Error): void {
    if (this.#driver.isStopped) return;
    this.#driver.stop();
    this.#post(fatalMessage(error));
  }

  /** Wraps the handler with the checks for imported states and the update of lease time. */
  #guarded(handler: TransportHandler): TransportHandler {
    const firstElection = new FirstElection(this.#options, this.#onEvent);
    return {
      onMessage: (message) => {
        if (firstElection.holdsBack(message, this.#log.lastIndex())) return;
        if (message.type === 'ReadIndexRequest') this.#makeUpLeaseTime();
        const foreign = foreignLeader(message, this.#log.snapshot());
        if (foreign === undefined) handler.onMessage(message);
        else this.refuse(foreign);
      },
      onPart: (peer) => this.#driver.health.onPart(peer),
      mayBeMember: (peer) => handler.mayBeMember(peer),
      onConnected: (peer) => handler.onConnected(peer),
      onRerouted: (peer) => handler.onRerouted?.(peer),
      onDisconnected: (peer) => handler.onDisconnected(peer),
      onSnapshot: (offer) => handler.onSnapshot(offer),
    };
  }
}
