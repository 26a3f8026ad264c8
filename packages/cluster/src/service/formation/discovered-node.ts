import { randomBytes, randomInt } from 'node:crypto';
import { realTime, type Given, type KeyMaterial } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import { assert } from '../../shared/assert.ts';
import { ClusterError } from '../../shared/errors.ts';
import { SecureSockets } from '../../shared/transport/secure-socket.ts';
import type { PeerAddress } from '../../shared/transport/transport.ts';
import { requireNodeJs } from '../node-runtime.ts';
import { checkedLookUp } from './address-warnings.ts';
import { type Address, addressText, isSameAddress } from './announcement.ts';
import type { DataOwner } from './data-ownership.ts';
import { DirectoryWatch } from './directory-watch.ts';
import { replicaTlsOf, secretOptionsOf } from './discovery-options.ts';
import { DiscoveryPort } from './discovery-port.ts';
import { parseDiscovery, sharesHost, type Discovery } from './discovery.ts';
import type {
  FormationEnvironment,
  FormationSettings,
  ManagedNode,
  NodePlan,
} from './environment.ts';
import { formationSettingsOf } from './formation-settings.ts';
import { Formation } from './formation.ts';
import { FORMATION_LIMITS } from './limits.ts';
import { isAnyListening } from './listening.ts';
import { LocalApplication, type ReplicaOptions } from './local-application.ts';
import { listenOnOwnAddress } from './own-address.ts';
import { ReplicaDirectories, type ReplicaDirectory } from './replica-directories.ts';
import { dataDirFailure, writeReplicaFile } from './replica-file.ts';
import type { ScriptHost } from './scripts.ts';
import { type GroupVoters, groupVotersOf } from './copies.ts';
import { hasBootstrapped } from './standing.ts';
import { storedMembershipOf } from './stored-replicas.ts';
import { witnessOf } from '../witness/witness-option.ts';
import { portOf } from '../witness/witness-port.ts';
import type { Witness } from '../../shared/witness/witness.ts';

/** The settings that discovery has chosen for a node. */
export interface NodeSetup {
  readonly id: NodeId;
  readonly clusterId: string;
  /** This node comes first. Port 0 means that it has no network. */
  readonly peers: readonly PeerAddress[];
  readonly start: 'founds' | 'joins';
  /** Undefined for a log in memory. */
  readonly dataDir: string | undefined;
}

export interface RunningNode extends ManagedNode {
  /** Sets the listener that is called after each new `status`. */
  watchStatus(listener: () => void): void;
  /** Why the node does not have all of its data yet; undefined if it does. */
  missingCopy(): string | undefined;
}

export interface DiscoveredNodeOptions extends Pick<
  FormationSettings,
  'recoverAfterMs' | 'holdMs'
> {
  /** Replicas with different names ignore each other. */
  readonly name: string;
  /** Must have passed `problemsInDiscovery`. Without `discovery`, the replica runs alone. */
  readonly options: ReplicaOptions;
  readonly dataDir: string | undefined;
  readonly product: DataOwner['product'];
  /** See `FormationEnvironment.startNode`. The caller stops the last node that it has started. */
  readonly startNode: (
    setup: NodeSetup,
    groupVoters?: GroupVoters,
    tokenFloor?: number,
  ) => Promise<RunningNode>;
  /** Stops the node and discards its state. Only a product that can start another node has it. */
  readonly stopNode?: () => Promise<void>;
  readonly onEvent: FormationEnvironment['onEvent'];
  /** Receives the problems that arise after the start. */
  readonly onError: (error: ClusterError) => void;
  /** Called at the start if this replica needs others, and none of them seems to run. */
  readonly onAlone?: (() => void) | undefined;
  readonly scripts?: ScriptHost;
  /** Lets `bellwether/testing` choose the ids and lose probes. */
  readonly adapt?: (real: FormationEnvironment) => FormationEnvironment;
}

const RESTORED_IDS_END = 2 ** 27;

const IN_USE_ADVICE: Readonly<Record<DataOwner['product'], string>> = {
  app: 'A script beside a running replica needs no port: call connectToCluster() instead of joinCluster()',
  durable:
    'Beside joinCluster(), share its node with the option `app`: openDatabase({ app, name })',
  other: 'Beside joinCluster(), share its node with app.group(name, stateMachine)',
};

const ALONE: Address = { host: '127.0.0.1', port: 0 };

/** Runs a `Formation` with the real network, clock and disk. */
export class DiscoveredNode {
  /** That of the discovery port, with the latest certificates. */
  readonly security: SecureSockets;
  readonly #options: DiscoveredNodeOptions;
  readonly #discovery: Discovery | undefined;
  readonly #port: DiscoveryPort;
  /** Checked on every tick. */
  readonly #waits = new Set<() => void>();
  readonly #directories: ReplicaDirectories | undefined;
  readonly #witness: Witness | undefined;
  /** Ends the current formation's requests to the witness. */
  #witnessUse = new AbortController();
  #formation: Formation | undefined;
  #node: RunningNode | undefined;
  /** Set if that node has bootstrapped a cluster on disk. */
  #founded: { readonly dataDir: string; readonly plan: NodePlan } | undefined;
  /** A new replica has none until it has chosen its cluster. */
  #directory: ReplicaDirectory | undefined;
  #adoptionTimer: NodeJS.Timeout | undefined;
  #timer: NodeJS.Timeout | undefined;
  #starting: Promise<void> | undefined;
  #failure: Error | undefined;
  #isStarted = false;
  #isLeaving = false;
  #isClosed = false;

  /** @throws ClusterError BAD_OPTIONS if the certificates are unusable */
  constructor(options: DiscoveredNodeOptions) {
    const { discovery, port, tls, witness, confinedTo } = options.options;
    if ((discovery ?? options.dataDir) !== undefined)
      requireNodeJs('a replica with `discovery` or `dataDir`');
    const parsed = discovery === undefined ? undefined : parseDiscovery(discovery, port);
    assert(typeof parsed !== 'string', 'the options have been checked');
    this.#options = options;
    this.#discovery = parsed;
    // A replica without discovery is the whole cluster, as in development.
    this.#witness = parsed && witness && witnessOf(witness, { name: options.name, discovery });
    const onWarning = (text: string): void => options.onEvent(text, 'warn');
    this.security = new SecureSockets({
      ...secretOptionsOf(options.options),
      tls: replicaTlsOf(tls),
    });
    this.#port = new DiscoveryPort(
      this.security,
      parsed?.kind === 'local'
        ? new LocalApplication({
            name: options.name,
            confinedTo,
            storedCluster: () => this.#directories?.storedCluster?.id,
            onWarning,
            onAmbiguity: (error) => (this.#isStarted ? options.onError(error) : this.fail(error)),
          })
        : undefined,
      options.scripts,
      // A secret has only one way to fail, which the formation reports.
      tls && onWarning,
    );
    this.#directories =
      options.dataDir === undefined ? undefined : this.#directoriesIn(options.dataDir);
  }

  /** The error after which this replica cannot continue. */
  get failure(): Error | undefined {
    return this.#failure;
  }

  /** Why this replica is not ready to serve; undefined if it is. */
  get problem(): string | undefined {
    if (this.#failure !== undefined) return this.#failure.message;
    if (this.#formation === undefined) return 'this replica is starting';
    return this.#formation.problem ?? this.#node?.missingCopy();
  }

  /** See `Formation.isLeftOut`. */
  get isLeftOut(): boolean {
    return this.#formation?.isLeftOut === true;
  }

  /**
   * Resolves when this replica is a member, and has caught up if it is to vote.
   *
   * @throws ClusterError WRONG_SECRET, LISTEN_FAILED, DATA_DIR_FAILED, BAD_OPTIONS, ABORTED; the
   *   errors of `startNode` and `fail`
   */
  async start(): Promise<void> {
    const { signal } = this.#options.options;
    try {
      await this.#begin();
      await this.#until(() => this.problem === undefined || signal?.aborted === true);
      if (this.#failure !== undefined) throw this.#failure;
      signal?.throwIfAborted();
      this.#isStarted = true;
    } catch (error) {
      const { problem = 'the start was aborted' } = this;
      await this.leave();
      if (signal?.aborted !== true || error !== signal.reason) throw error;
      throw new ClusterError('ABORTED', `aborted; ${problem}`, { cause: error });
    }
  }

  /** Moves this replica's vote to another, if there is one. Stop the node afterwards. */
  async leave(): Promise<void> {
    const formation = this.#formation;
    this.#isLeaving = true;
    if (formation !== undefined && this.#discovery !== undefined && !this.#isClosed) {
      formation.leave(this.#directories?.storedIds());
      this.#tick();
      await this.#until(() => formation.hasLeft);
    }
    this.#close();
    await this.#starting;
  }

  /** Like `leave`, between calls of `ConsensusClient.pollAtExit`. */
  *leaveAtExit(): Generator<void> {
    if (this.#formation === undefined || this.#isClosed) return;
    yield* this.#formation.leaveAtExit(this.#directories?.storedIds());
  }

  /** Lets another replica use this one's directory. Call it after the node has stopped. */
  releaseDirectory(): void {
    this.#directory?.release();
  }

  /** The node has stopped with an error. */
  fail(error: Error): void {
    this.#failure ??= error;
    this.#close();
  }

  /** @param material must have passed `checkRenewal` */
  renewCertificates(material: Given<KeyMaterial>): void {
    this.#port.renewCertificates(material);
  }

  #directoriesIn(dataDir: string): ReplicaDirectories {
    const { name, product, onEvent } = this.#options;
    const discovery = this.#discovery;
    const local = discovery?.kind === 'local' ? discovery.entries : [];
    return new ReplicaDirectories({
      dataDir,
      name,
      product,
      isShared: discovery !== undefined && sharesHost(discovery),
      answers: async ({ number, record }) => {
        const address = local.find(({ port }) => port === number);
        if (address === undefined || record === undefined) return false;
        return (await this.#port.idAt(address)) === record.id;
      },
      onWarning: (text) => onEvent(text, 'warn'),
    });
  }

  async #begin(): Promise<void> {
    this.#directory = await this.#directories?.adopt();
    const address = this.#discovery === undefined ? ALONE : await this.#listen(this.#discovery);
    this.#form(address);
    if (this.#directories && !this.#directory) this.#planAdoption(this.#directories, address);
  }

  /** A replica that is stopping may free its directory while this one waits for a cluster. */
  #planAdoption(directories: ReplicaDirectories, address: Address): void {
    const isWaiting = (): boolean => !this.#isClosed && this.#starting === undefined;
    const adopt = async (): Promise<void> => {
      const directory = isWaiting() ? await directories.adopt() : undefined;
      if (!isWaiting()) return directory?.release();
      if (directory === undefined) return this.#planAdoption(directories, address);
      this.#directory = directory;
      this.#form(address);
    };
    this.#adoptionTimer = realTime.setTimeout(
      () => void adopt().catch((error: Error) => isWaiting() && this.fail(error)),
      FORMATION_LIMITS.searchMs,
    );
  }

  #form(address: Address): void {
    const { name, options, dataDir, recoverAfterMs, holdMs } = this.#options;
    const settings = {
      ...formationSettingsOf(options, this.#discovery, address),
      name,
      holdMs,
      isDurable: dataDir !== undefined,
      isRestored: this.#directory?.restoredCluster !== undefined,
      recoverAfterMs,
      storedCluster: this.#directory ? undefined : this.#directories?.storedCluster,
    };
    this.#witnessUse.abort();
    this.#witnessUse = new AbortController();
    const real = this.#environment(address);
    const environment = this.#options.adapt?.(real) ?? real;
    const formation = new Formation(settings, environment, this.#directory?.record);
    this.#formation = formation;
    this.#port.onProbe = (request) => {
      this.#planTick();
      return formation.onProbe(request);
    };
    this.#tick();
    this.#checkAlone(settings, environment);
  }

  #checkAlone(settings: FormationSettings, environment: FormationEnvironment): void {
    const { onAlone } = this.#options;
    const { address, expectedReplicas } = settings;
    if (onAlone === undefined || expectedReplicas < 2 || this.#witness !== undefined) return;
    environment.lookUp((found) => {
      if (typeof found === 'string' || this.#isClosed) return;
      const others = found.filter((it) => !isSameAddress(it, address));
      void isAnyListening(others).then((isAny) => isAny || onAlone());
    });
  }

  async #listen(discovery: Discovery): Promise<Address> {
    const { options, onEvent } = this.#options;
    let dueMs = realTime.nowMs() + FORMATION_LIMITS.settleMs;
    const onWaiting = (reason: string): void => {
      if (realTime.nowMs() < dueMs) return;
      dueMs = realTime.nowMs() + FORMATION_LIMITS.reportMs;
      onEvent(`waiting for a cluster: ${reason}`, 'warn');
    };
    const address = await listenOnOwnAddress({
      discovery,
      options,
      // The membership probably has this port, and an older release finds the folder by it.
      preferredPort: this.#directory?.number,
      formerAddress: () => this.#directory && storedMembershipOf(this.#directory).address,
      listener: this.#port,
      onWaiting,
      inUseAdvice: IN_USE_ADVICE[this.#options.product],
    });
    onEvent(`listening on ${addressText(address)} for discovery`, 'info');
    return address;
  }

  #environment({ host, port }: Address): FormationEnvironment {
    const restoredCluster = this.#directory?.restoredCluster;
    const discovery = this.#discovery;
    const { onEvent, onError } = this.#options;
    const lookUp =
      discovery &&
      checkedLookUp({
        discovery,
        host,
        isWaiting: () => !this.#isStarted,
        onWarning: (text) => onEvent(text, 'warn'),
      });
    return {
      witness: this.#witness && portOf(this.#witness, this.#witnessUse.signal),
      nowMs: () => realTime.nowMs(),
      // The replica with the lowest id bootstraps, and that must be one that has the data.
      newNodeId: () =>
        restoredCluster === undefined
          ? randomInt(RESTORED_IDS_END, 2 ** 31)
          : randomInt(1, RESTORED_IDS_END),
      newClusterId: () => restoredCluster ?? randomBytes(8).toString('hex'),
      lookUp: (onDone) => (lookUp ? void lookUp().then(onDone) : onDone([ALONE])),
      probe: (address, request, onDone) => {
        if (discovery === undefined) onDone('silent');
        else void this.#port.probe(address, request).then(onDone);
      },
      startNode: (plan, onDone) => {
        this.#starting = this.#startNode(plan, { host, port }).then(
          onDone,
          (error: ClusterError) => {
            this.fail(error);
            if (this.#isStarted) onError(error);
          },
        );
      },
      establish: (onDone) => {
        this.#starting = this.#storeAsJoined().then(onDone, (error: Error) => this.fail(error));
      },
      stopNode: () => void this.#options.stopNode?.(),
      onEvent,
      onError: (error) => {
        const endsStart = error.code === 'WRONG_SECRET' || error.code === 'DATA_DIR_FAILED';
        if (endsStart && !this.#isStarted) this.fail(error);
        else onError(error);
      },
    };
  }

  /** The record is written first, so that no vote is ever cast under an id that can be lost. */
  async #store(plan: NodePlan, port: number): Promise<string | undefined> {
    const directory = (this.#directory ??= await this.#directories?.create(plan, port));
    if (directory === undefined || directory.record !== undefined) return directory?.path;
    const { path, restoredCluster = plan.cluster.id } = directory;
    if (plan.cluster.id !== restoredCluster) {
      throw dataDirFailure(
        `${path} holds restored data, but other replicas have formed cluster ${plan.cluster.id} ` +
          'without it. Stop them, empty their directories, and start this replica first',
      );
    }
    await writeReplicaFile(path, this.#options.name, plan, 'create');
    return path;
  }

  /** Without a network, a replica would wait forever for the other voters. */
  #checkIsOnlyVoter({ status: { raft } }: ManagedNode): void {
    const voters = new Set([...raft.membership.voters, ...raft.membership.votersOutgoing]);
    if ([...voters].every((id) => id === raft.id)) return;
    throw dataDirFailure(
      `the cluster in ${this.#directories?.storedCluster?.paths} needs the votes of other ` +
        'replicas, but `discovery` is not set. Start all replicas with it. To continue with one, ' +
        'also set `minCopies: 1`, then stop them one at a time, and keep the last',
    );
  }

  async #startNode(plan: NodePlan, address: Address): Promise<ManagedNode> {
    const { name, options, startNode } = this.#options;
    const { id, cluster, members: peers, start } = plan;
    const dataDir = await this.#store(plan, address.port);
    const clusterId = `${name}.${cluster.id}`;
    const sizes = formationSettingsOf(options, this.#discovery, address);
    const groupVoters = groupVotersOf({ ...sizes, isDurable: dataDir !== undefined });
    const node = await startNode(
      { id, clusterId, peers, start, dataDir },
      groupVoters,
      plan.tokenFloor,
    );
    this.#node = node;
    if (this.#discovery === undefined) this.#checkIsOnlyVoter(node);
    const watch =
      dataDir === undefined ? undefined : new DirectoryWatch(this.#options.dataDir!, dataDir);
    node.watchStatus(() => {
      this.#tick();
      const problem = this.#isLeaving ? undefined : watch?.check(node.status, realTime.nowMs());
      if (problem !== undefined) void this.#onDirectoryProblem(problem, address);
    });
    if (dataDir === undefined || start === 'joins') return node;
    await this.#until(() => hasBootstrapped(node.status));
    this.#founded = { dataDir, plan };
    if (this.#witness === undefined) await this.#storeAsJoined();
    return node;
  }

  /** Once others may have joined, a lost log must not lead to a second bootstrap. */
  async #storeAsJoined(): Promise<void> {
    if (this.#founded === undefined || this.#isClosed) return;
    const { dataDir, plan } = this.#founded;
    await writeReplicaFile(dataDir, this.#options.name, { ...plan, start: 'joins' }, 'replace');
  }

  async #onDirectoryProblem(problem: ClusterError, address: Address): Promise<void> {
    const { stopNode, onError, onEvent } = this.#options;
    if (stopNode === undefined) {
      return this.#isStarted ? onError(problem) : this.fail(problem);
    }
    onEvent(problem.message, 'warn');
    this.#formation = undefined;
    this.#port.onProbe = undefined;
    this.#witnessUse.abort();
    await stopNode();
    this.releaseDirectory();
    this.#directory = undefined;
    this.#starting = undefined;
    this.#planAdoption(this.#directories!, address);
  }

  #tick(): void {
    if (this.#isClosed) return;
    this.#formation?.tick();
    for (const check of this.#waits) check();
    // Waking up is most of what an idle replica costs, so at rest only a new status does it.
    if (this.#formation?.isAtRest !== true) this.#planTick();
  }

  #planTick(): void {
    if (this.#isClosed) return;
    this.#timer ??= realTime.setTimeout(() => {
      this.#timer = undefined;
      this.#tick();
    }, FORMATION_LIMITS.tickMs);
  }

  /** Also resolves when this object closes. */
  #until(isOver: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const check = (): void => {
        if (!this.#isClosed && !isOver()) return;
        this.#waits.delete(check);
        resolve();
      };
      this.#waits.add(check);
      check();
    });
  }

  #close(): void {
    this.#isClosed = true;
    realTime.clearTimeout(this.#timer);
    realTime.clearTimeout(this.#adoptionTimer);
    this.#witnessUse.abort();
    this.#port.close();
    for (const check of this.#waits) check();
  }
}
