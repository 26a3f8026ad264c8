import { realTime, type Given, type KeyMaterial } from '@bellwether/basics';
import { Client, isClientError, type Transport, type TransportHandlers } from '@bellwether/client';
import { type Lease, retry } from '@bellwether/client/internal';
import {
  allVoters,
  checkRenewal,
  replicaTlsOf,
  diskOutageOf,
  ownDiskOutageOf,
  silenceOf,
  failuresTolerated,
  LEASE_LIMITS,
  type GroupVoters,
  votersNeeded,
  managedNodeOf,
  MaterialWatch,
  type NodeSetup,
  type RunningNode,
} from '@bellwether/cluster/internal';
import type { Session } from '@bellwether/coordination';
import type { Logger } from '../../common/log/logger.ts';
import { NODE_LIMITS } from '../../node/limits.ts';
import { isBeingCopied } from '../../node/probes/replica-condition.ts';
import { connectInProcess, innerRuntime } from '../../zookeeper/dashboard/inner-client.ts';
import type { Backend, BackupFiles } from '../backend.ts';
import type { LocalTreeOf, ReplicaIdentity } from '../../objects/context.ts';
import type { HostProcess } from '../../objects/crashes/host-process.ts';
import { onExit } from '../process/exit-hooks.ts';
import { AppGroups, problemOf } from '../groups/app-groups.ts';
import { GroupNode } from '../groups/group-node.ts';
import type { ServerRoutes } from '../handler/server-routes.ts';
import { ServedFile } from '../handler/served-file.ts';
import { APPS_PATH, encodeName } from '../../objects/app-znodes.ts';
import { listChildren } from '../../objects/data/calls.ts';
import { holdTimesOf, type HoldTimes } from '../../objects/hold-times.ts';
import { OUTAGE_MS } from '../../objects/limits.ts';
import type { AppSettings } from '../options.ts';
import { scriptsMarkOf } from '../scripts/mark.ts';
import { Streams } from '../streams.ts';
import { ScriptGate } from '../scripts/replica/script-gate.ts';
import { EmbeddedServer, PROMOTION_CHECKS } from './embedded-server.ts';
import { handOverAtExit } from './exit-hand-over.ts';
import { MajorityWatch } from './majority-watch.ts';
import { PatientSession } from './patient-session.ts';
import { REAL_PLATFORM, type Platform, type ReplicaNode } from './platform.ts';
import { SessionLease } from './session-lease.ts';
import { shortIds } from './short-ids.ts';

const LOCAL_USER = { address: '127.0.0.1', identities: [] };

/** A server inside this process, a member of the replicas' cluster, and a client of that server. */
export class EmbeddedBackend implements Backend {
  readonly replica: ReplicaIdentity;
  readonly groups: AppGroups | undefined;
  readonly streams: Streams;
  readonly whenAlone: Promise<void>;
  onError: ((error: Error, source?: string) => void) | undefined;
  /** Has the latest certificates. */
  #settings: AppSettings;
  readonly #expiry: MaterialWatch | undefined;
  readonly #log: Logger;
  readonly #platform: Platform;
  readonly #node: ReplicaNode;
  readonly #times: HoldTimes;
  readonly #lease: SessionLease;
  readonly #scripts: ScriptGate;
  readonly #shortId: () => string;
  #patient: PatientSession | undefined;
  readonly #majority = new MajorityWatch();
  #client: Client | undefined;
  #firstSessionId = 0;
  #joining: Promise<void> | undefined;
  /** Set while a client waits for the node's first start. */
  #starting: Promise<unknown> | undefined;
  /** Replaced when the cluster restarts from its survivors. */
  #server: EmbeddedServer | undefined;
  #votersKept = 1;
  #removeExitHook: (() => void) | undefined;
  #hasJoined = false;
  #isAccepting = false;
  #isClosing = false;
  /** The latest server that has been ready. Until then, a write may get too few copies. */
  #admitted: EmbeddedServer | undefined;
  /** True if the next server must not start from the state of `#server`. */
  #isDiscarded = false;
  /** The sessions that are about to be closed because their tokens are too low. */
  readonly #outdated = new Map<Client, number>();

  private constructor(
    settings: AppSettings,
    replica: ReplicaIdentity,
    log: Logger,
    platform: Platform,
  ) {
    const { name, dataDir, recoverAfterMs } = settings;
    this.replica = replica;
    this.#settings = settings;
    this.#log = log;
    this.#platform = platform;
    this.#shortId = shortIds(platform.uuid());
    this.groups =
      dataDir === undefined
        ? undefined
        : new AppGroups(log, (error, source) => this.#report(error, source));
    this.#times = holdTimesOf(settings);
    const { leaseMs, silenceMs, sessionTimeoutMs, paceMs } = this.#times;
    this.#lease = new SessionLease({ durationMs: leaseMs, silenceMs }, platform.processNowMs);
    this.streams = new Streams(replica.id, {
      settings,
      security: () => this.#node.security,
      processLimits: platform.processLimits,
      address: () => this.#server?.discoveryAddress,
    });
    this.#scripts = new ScriptGate(
      {
        settings,
        log,
        groups: this.groups,
        streams: this.streams,
        server: () => (this.#isAccepting && !this.#isClosing ? this.#server : undefined),
        problem: () => this.#node.problem ?? this.#whyOthersServeBetter,
      },
      platform.processLimits,
    );
    const cutOffMs = (): number => (this.#mayHaveScripts ? paceMs : Math.min(leaseMs, paceMs));
    let onAlone: (() => void) | undefined;
    this.whenAlone = new Promise((resolve) => (onAlone = resolve));
    this.#node = platform.createNode({
      name,
      options: settings,
      dataDir,
      product: 'app',
      recoverAfterMs,
      holdMs: {
        connected: paceMs,
        patient: sessionTimeoutMs > paceMs ? sessionTimeoutMs : 0,
        get cutOff() {
          return cutOffMs();
        },
      },
      onAlone: mayServeEarly(settings) ? onAlone : undefined,
      scripts: this.#scripts,
      startNode: (setup, voters, tokenFloor) => this.#startServer(setup, voters, tokenFloor),
      stopNode: () => this.#discardServer(),
      onEvent: (text, level) => log[level](text),
      onError: (error) =>
        this.#report(error, error.code === 'WITNESS_FAILED' ? 'witness' : undefined),
    });
    this.#expiry =
      settings.tls && new MaterialWatch(settings.tls.material, (text) => log.warn(text));
  }

  /** Resolves when this replica is a member. @throws ClusterError as `joinCluster` */
  static async start(
    settings: AppSettings,
    replica: ReplicaIdentity,
    log: Logger,
    platform = REAL_PLATFORM,
  ): Promise<EmbeddedBackend> {
    const backend = new EmbeddedBackend(settings, replica, log, platform);
    try {
      await backend.#node.start();
      backend.#client = backend.#connect();
      await backend.#untilConnected();
    } catch (error) {
      await backend.close();
      throw error;
    }
    return backend;
  }

  /** Returns at once, and joins in the background. If `joining` rejects, close the backend. */
  static begin(settings: AppSettings, replica: ReplicaIdentity, log: Logger): EmbeddedBackend {
    const backend = new EmbeddedBackend(settings, replica, log, REAL_PLATFORM);
    const starting = backend.#node.start().finally(() => (backend.#starting = undefined));
    backend.#starting = starting.catch(() => undefined);
    backend.#client = backend.#connect();
    backend.#joining = starting.then(() => backend.#untilConnected());
    return backend;
  }

  get joining(): Promise<void> | undefined {
    return this.#joining;
  }

  get client(): Client {
    return this.#client!;
  }

  readonly localTree: LocalTreeOf = ({ state, sessionId }) =>
    state === 'connected' ? this.#server?.replica.service.treeFor(Number(sessionId)) : undefined;

  get problem(): string | undefined {
    const isConnected = this.#client?.state === 'connected';
    const status = this.#server?.replica.status;
    return (
      silenceOf(status) ??
      (status && !this.#isClosing ? diskOutageOf(status) : undefined) ??
      this.#node.problem ??
      (isConnected ? this.groups?.problem : 'this replica has no session')
    );
  }

  get ownProblem(): string | undefined {
    if (this.#node.isLeftOut === true) return this.#node.problem;
    const status = this.#server?.replica.status;
    const open = this.groups?.all.filter(({ state }) => state === 'open');
    const group = open?.find(({ cluster }) => !cluster!.failure && isBeingCopied(cluster!.status));
    return status && isBeingCopied(status) ? this.problem : group && problemOf(group);
  }

  get unopened(): string | undefined {
    const group = this.groups?.all.find(({ state }) => state === 'opening');
    return group && problemOf(group);
  }

  get failure(): Error | undefined {
    return this.#node.failure ?? this.groups?.failure;
  }

  get failuresTolerated(): number | undefined {
    const status = this.#server?.replica.status;
    return status && failuresTolerated(status);
  }

  get hasNoMajority(): boolean {
    return this.#majority.isLost;
  }

  get stayingMin(): number {
    const voters = this.#server?.replica.status?.raft.membership.voters.length ?? 1;
    return votersNeeded(Math.min(voters, this.#votersKept));
  }

  get hasLeader(): boolean {
    return this.#server?.replica.status?.leadership.isServing === true;
  }

  get isVoterMissing(): boolean {
    const { raft, peers = [] } = this.#server?.replica.status ?? {};
    return peers.some(
      ({ nodeId, connected }) => !connected && raft!.membership.voters.includes(nodeId),
    );
  }

  get redundantSize(): number {
    const { stamp, problem } = this.#server?.replica.status?.witness ?? {};
    return stamp !== undefined && problem === undefined ? 2 : 3;
  }

  get process(): HostProcess | undefined {
    return this.#platform.process;
  }

  onJoined(): void {
    this.#hasJoined = true;
    if (this.#settings.dataDir === undefined) return;
    // A closed client has nothing left to wait for.
    const end = (): void =>
      void retry(this.client, () => this.#endPredecessors()).catch(() => undefined);
    realTime.setTimeout(end, this.#times.leaseMs * LEASE_LIMITS.driftFactor).unref();
  }

  createAtExit({ sessionId }: Client, path: string, data: string): void {
    this.#server?.createAtExit(Number(sessionId), path, data);
  }

  /** Ends the sessions and their holds without the event loop. */
  endSessionsAtExit(): void {
    for (const client of [this.#client, this.#patient?.client]) {
      client?.closeBeforeExit();
      this.#server?.closeSession(Number(client?.sessionId ?? 0));
    }
    this.#server?.consensus.pollAtExit();
  }

  /** A node's id is stored in its directory, which only one process can have open. */
  endEarlierSession(path: string): void {
    const [session, server] = [this.#sessionOf(path), this.#server!];
    if (session === undefined || session.id >= this.#firstSessionId) return;
    if (session.owner === server.consensus.nodeId) server.closeSession(session.id);
  }

  isOutOfReach(path: string): boolean {
    const owner = this.#sessionOf(path)?.owner;
    const peers = this.#server?.replica.status?.peers ?? [];
    return peers.some(({ nodeId, connected }) => nodeId === owner && !connected);
  }

  connectPatiently(timeoutMs: number): Client | undefined {
    // The only process never loses its session, and its successor should not wait for a longer one.
    if (this.#settings.discovery === undefined) return undefined;
    this.#patient = new PatientSession({
      appName: this.#settings.name,
      firstSessionId: () => this.#firstSessionId,
      server: () => this.#server!,
      connect: (lease) => this.#newClient(timeoutMs, lease),
    });
    return this.#patient.client;
  }

  get routes(): ServerRoutes | undefined {
    return this.#isAccepting ? this.#server?.routes : undefined;
  }

  get backups(): BackupFiles | undefined {
    return this.#isAccepting ? this.#server?.backups : undefined;
  }

  renewCertificates(material: Given<KeyMaterial>): void {
    if (this.#server === undefined) checkRenewal(replicaTlsOf(this.#settings.tls), material);
    else this.#server.consensus.renewCertificates(material);
    this.#node.renewCertificates(material);
    this.#expiry?.renew(material);
    this.#settings = { ...this.#settings, tls: { ...this.#settings.tls, material } };
  }

  async close(): Promise<void> {
    this.#expiry?.close();
    this.#isClosing = true;
    this.streams.close();
    await this.#client?.close();
    await this.#starting;
    await this.#scripts.server?.leave(this.#server);
    await this.#node.leave();
    await this.groups?.leave();
    await this.#stopLastServer();
  }

  /** Stops the server for good, without leaving the cluster. */
  halt(error: Error): Promise<void> {
    this.#lease.fail();
    this.#node.fail(error);
    return this.#stopLastServer();
  }

  /** A replica with a full or hung disk falls behind, so scripts and commands should ask another. */
  get #whyOthersServeBetter(): string | undefined {
    const status = this.#server?.replica.status;
    return status?.peers.some(({ connected }) => connected) ? ownDiskOutageOf(status) : undefined;
  }

  /** Only a replica that every write needs is sure to have the mark of the first script. */
  get #mayHaveScripts(): boolean {
    if ((this.#settings.secret ?? this.#settings.tls) === undefined) return false;
    const { id = 0, membership } = this.#server?.replica.status?.raft ?? {};
    const voters = membership === undefined ? [] : allVoters(membership);
    if (this.#settings.witness !== undefined || voters.length > 2 || !voters.includes(id))
      return true;
    const { coordinator } = this.#server?.replica.service ?? {};
    return typeof coordinator?.getAcl(scriptsMarkOf(this.#settings.name), []) === 'object';
  }

  /** After a restart of all voters, none knows their leases, so these would wait for the timeout. */
  async #endPredecessors(): Promise<void> {
    const members = `${APPS_PATH}/${encodeName(this.#settings.name)}/members`;
    for (const id of await listChildren(this.client, members)) {
      this.endEarlierSession(`${members}/${id}`);
    }
  }

  #sessionOf(path: string): Session | undefined {
    const znode = this.localTree(this.client)?.getData(path);
    if (typeof znode !== 'object') return undefined;
    const id = znode.ephemeralOwnerHigh * 2 ** 32 + (znode.ephemeralOwnerLow >>> 0);
    return this.#server!.replica.service.coordinator.sessions.get(id);
  }

  /** The majority may be lost just after this replica has joined. Its node then logs the reason. */
  async #untilConnected(): Promise<void> {
    const options = { signal: this.#settings.signal, timeoutMs: OUTAGE_MS };
    while (this.client.state !== 'connected') {
      await this.client.connected(options).catch((error: unknown) => {
        if (this.failure !== undefined) throw this.failure;
        if (!isClientError(error, 'cannotConnect')) throw error;
      });
    }
  }

  #newClient(sessionTimeoutMs: number, lease: Lease): Client {
    const client: Client = new Client('localhost', {
      ...this.#settings.client,
      sessionTimeoutMs,
      tickMs: NODE_LIMITS.tickMs,
      runtime: {
        ...innerRuntime((handlers) => this.#dial(handlers)),
        lease,
        paceMs: this.#times.paceMs,
        uuid: this.#platform.uuid,
        shortId: this.#shortId,
        isSessionAssured: () => this.#isAssured(client),
        hasOnlyChild: (path, czxid) => {
          const parent = this.localTree(client)?.getData(path);
          return typeof parent === 'object' && parent.numChildren === 1 && parent.pzxid === czxid;
        },
      },
    });
    return client.once('connected', () => (this.#firstSessionId ||= Number(client.sessionId)));
  }

  /** Nobody can take over from the only member, unless a witness lets another cluster start. */
  #isAssured(client: Client): boolean {
    if (this.#server?.consensus.isAlone !== true) return false;
    if (this.#server.consensus.status.witness && this.#settings.dataDir === undefined) return false;
    return this.#server.replica.service.coordinator.sessions.has(Number(client.sessionId));
  }

  #connect(): Client {
    const { sessionTimeoutMs, paceMs } = this.#times;
    const isAlone = this.#settings.discovery === undefined;
    const client = this.#newClient(isAlone ? paceMs : sessionTimeoutMs, this.#lease);
    // A session outlasts its server if this replica moves to another directory.
    const keepLease = (): void => this.#lease.keep(client, this.#server!.consensus);
    return client.on('connected', keepLease).on('reconnected', keepLease);
  }

  async #stopLastServer(): Promise<void> {
    this.groups?.close();
    await this.#stopServer();
    this.#node.releaseDirectory();
  }

  async #startServer(
    setup: NodeSetup,
    voters: GroupVoters | undefined,
    tokenFloor: number | undefined,
  ): Promise<RunningNode> {
    const predecessor = this.#isDiscarded ? undefined : this.#server;
    this.#isDiscarded = false;
    await this.#stopServer();
    const onFatal = (error: Error): void => {
      void this.halt(error);
      this.#report(error);
    };
    const server = new EmbeddedServer({
      setup,
      settings: this.#settings,
      log: this.#log,
      platform: this.#platform,
      voters,
      groups: this.groups,
      hasJoined: () => this.#hasJoined,
      onFatal,
    });
    this.#server = server;
    this.#votersKept = voters?.kept ?? 1;
    await server.start();
    if (setup.start === 'founds') await server.seed(predecessor, tokenFloor);
    await server.listen();
    this.#isAccepting = true;
    if (this.#platform === REAL_PLATFORM) this.#addExitHook(server);
    if (voters !== undefined)
      this.groups?.onServerStarted(
        new GroupNode(server.node, voters, (name) => server.routes.usersOf(name)),
      );
    return this.#managed(server);
  }

  #addExitHook(server: EmbeddedServer): void {
    const replica = { node: this.#node, server, endSessions: () => this.endSessionsAtExit() };
    this.#removeExitHook = onExit(
      'handOver',
      (code) => handOverAtExit(replica, code),
      this.#settings,
    );
  }

  #managed(server: EmbeddedServer): RunningNode {
    const onStatus = (): void => {
      this.#majority.onStatus(server.consensus.status, realTime.nowMs());
      server.routes.onStatus(server.consensus.status);
      this.#replaceOutdatedSessions(server);
      this.#scripts.server?.dropOutdated(server);
    };
    return managedNodeOf(server.consensus, {
      tokens: server.tokens,
      promotionChecks: PROMOTION_CHECKS,
      isMovingVotes: () => server.node.groups.keeper.isMovingVotes,
      groupEntries: () => server.node.groups.keeper.committedEntries,
      isBlank: () => server.backups.contents === 'empty',
      setSuspended: (isSuspended) => {
        // If the cluster resumes, it raises its tokens, and so replaces the session.
        if (isSuspended) this.#lease.fail();
        if (isSuspended) this.#patient?.endHolds();
        server.consensus.setSuspended(isSuspended);
      },
      endPatientHolds: () => {
        if (this.#times.sessionTimeoutMs > this.#times.paceMs) this.#lease.endHolds();
        this.#patient?.endHolds();
      },
      saveState: (onDone) => {
        const { coordinator } = server.replica.service;
        this.#platform
          .saveState(coordinator, this.#settings.backups?.directory)
          .then(onDone, onDone);
      },
      onStatus,
    });
  }

  #discardServer(): Promise<void> {
    this.#isDiscarded = true;
    this.groups?.onServerDiscarded();
    return this.#stopServer();
  }

  async #stopServer(): Promise<void> {
    this.#isAccepting = false;
    this.#removeExitHook?.();
    this.#lease.end();
    this.#patient?.endHolds();
    await this.#server?.stop();
  }

  #report(error: Error, source?: string): void {
    if (this.onError === undefined) this.#log.error(error.message);
    else this.onError(error, source);
  }

  /** After a split, a fenced resource may refuse the tokens of this replica's holds for good. */
  #replaceOutdatedSessions(server: EmbeddedServer): void {
    for (const client of [this.#client, this.#patient?.client]) {
      if (client?.state !== 'connected') continue;
      const sessionId = Number(client.sessionId);
      if (!server.tokens.isOutdated(sessionId)) continue;
      if (client === this.#client) this.#lease.end();
      else this.#patient!.endHolds(sessionId);
      if (sessionId === this.#outdated.get(client)) continue;
      this.#outdated.set(client, sessionId);
      realTime.setTimeout(() => server.closeSession(sessionId), this.#times.leaseMs).unref();
    }
  }

  #dial(handlers: TransportHandlers): Transport {
    // After refusals, the client would back off for seconds.
    if (this.#starting) return laterTransport(this.#starting, () => this.#dial(handlers));
    if (this.#node.problem === undefined) this.#admitted = this.#server;
    const isOpen = this.#isAccepting && this.#admitted === this.#server;
    const service = isOpen ? this.#server?.replica.service : undefined;
    return service ? connectInProcess(service, LOCAL_USER, handlers) : refusedTransport(handlers);
  }
}

function mayServeEarly({ startWaitMs, servedFile }: AppSettings): boolean {
  return Number.isFinite(startWaitMs) && new ServedFile(servedFile).wasThere;
}

function laterTransport(start: Promise<unknown>, dial: () => Transport): Transport {
  let isOpen = true;
  let transport: Transport | undefined;
  void start.then(() => isOpen && (transport = dial()));
  return {
    write: (bytes, onWritten) => transport!.write(bytes, onWritten),
    get lateReplies() {
      return transport?.lateReplies;
    },
    destroy() {
      isOpen = false;
      transport?.destroy();
    },
  };
}

function refusedTransport(handlers: TransportHandlers): Transport {
  let isOpen = true;
  realTime.setImmediate(() => isOpen && handlers.onClosed(new Error('no server')));
  return {
    write: (_bytes, onWritten) => realTime.nextTick(onWritten),
    destroy: () => (isOpen = false),
  };
}
