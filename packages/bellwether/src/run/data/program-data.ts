import { isDeepStrictEqual } from 'node:util';
import {
  FOLDER_GROUP,
  type FolderGroup,
  FolderReplica,
  type FolderStatus,
  type Notice,
} from '@bellwether/folder';
import {
  type AnyGroup,
  diskOutageOf,
  keepYoungSize,
  missingCopyOf,
} from '@bellwether/cluster/internal';
import type { Logger } from '../../common/log/logger.ts';
import { UserError } from '../../common/user-error.ts';
import type { Obstacle } from '../decisions/standing.ts';
import { DATA_LIMITS } from '../limits.ts';
import type { DataSettings, RunSettings } from '../settings.ts';
import { holderAmong, type Replica, replicasOf, type RunApp } from '../shared-state.ts';
import { COPYING, type DataStanding, obstacleOf } from './fitness.ts';
import { Lag, LAGGING } from './lag.ts';
import { Offers } from './offers.ts';
import { Warnings } from './warnings.ts';

/** A replica that waits for a majority would otherwise never name its own fault. @throws UserError */
export const checkFolders = (settings: RunSettings): void =>
  withFolders(settings, (options) => FolderReplica.check(options));

type FolderOptions = Omit<ConstructorParameters<typeof FolderReplica>[0], 'onNotice'>;

function withFolders<T>({ data, cluster }: RunSettings, use: (options: FolderOptions) => T): T {
  const stateDirectory = cluster.dataDir!;
  const ownDirectories = [stateDirectory, ...(cluster.backups ? [cluster.backups.directory] : [])];
  try {
    return use({ ...data!, stateDirectory, ownDirectories });
  } catch (error) {
    throw new UserError(`--data: ${(error as Error).message}`);
  }
}

/** One replica's folders, and whether they allow it to take the program. */
export class ProgramData {
  readonly replica: FolderReplica;
  readonly warnings: Warnings;
  readonly settings: DataSettings;
  readonly counts = { outputs: 0, waitedMs: 0, pausedMs: 0 };
  obstacle: Obstacle | undefined = COPYING;
  standing: DataStanding = {};
  status: FolderStatus | undefined;
  /** A problem of the active replica, for which its clients wait. */
  stall: Obstacle | undefined;
  readonly #app: RunApp;
  readonly #log: Logger;
  readonly #expected: number;
  readonly #offers: Offers;
  readonly #closed = new AbortController();
  #group: AnyGroup | undefined;
  #lag: Lag | undefined;
  #timer: NodeJS.Timeout | undefined;
  #onChange = (): void => undefined;
  #obstacleSinceMs = performance.now();
  #isAnnounced = false;
  #isAsking = false;
  /** The tenure whose replica this one has asked to lead the group. */
  #followed: number | undefined;

  /** @throws UserError */
  constructor(app: RunApp, settings: RunSettings, log: Logger) {
    const { expectedReplicas } = settings.cluster;
    this.#app = app;
    this.#log = log;
    this.settings = settings.data!;
    this.warnings = new Warnings(log);
    this.#expected = settings.listedReplicas || (expectedReplicas ?? 2);
    const onNotice = (notice: Notice): void => this.warnings.onNotice(notice);
    this.replica = withFolders(settings, (options) => new FolderReplica({ ...options, onNotice }));
    this.#offers = new Offers(this.replica, this.settings);
  }

  /** Resolves when this replica has the cluster's copy, or is closed. */
  async open(onChange: () => void): Promise<void> {
    const { signal } = this.#closed;
    const options = { signal };
    const request = { name: FOLDER_GROUP, kind: 'folder', options } as const;
    keepYoungSize();
    this.#onChange = onChange;
    this.#timer = setInterval(this.#look, DATA_LIMITS.lookMs);
    this.#app.members.on('change', this.#look);
    try {
      const attached = await this.#app.groupHost.attach({
        ...request,
        stateMachine: this.replica.machine,
      });
      await attached.recordUse();
      attached.onOpened({});
      signal.throwIfAborted();
      this.#group = attached.cluster;
      this.#lag = new Lag(attached.cluster, this.#look);
      this.replica.start(attached.cluster as FolderGroup);
      this.#look();
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /** See `ReplicaData`. */
  get currentAt(): number {
    return this.#lag?.currentAt ?? 0;
  }

  /** Resolves when this replica has all committed changes. Call it only without an obstacle. */
  untilCurrent(signal: AbortSignal): Promise<void> {
    return this.#lag!.untilCurrent(signal);
  }

  /** Why this replica must not take the program with its folders in that state. */
  judge(status: FolderStatus): Obstacle | undefined {
    const { id, name } = this.#app.replica;
    return obstacleOf({
      status,
      own: { name, data: this.standing },
      others: replicasOf(this.#app).filter((it) => it.id !== id),
      expected: this.#expected,
      voters: this.#group!.status.raft.membership.voters.length,
      version: this.settings.version,
      paths: new Map(this.settings.folders.map((it) => [it.name, it.path])),
    });
  }

  /** A standby first brings its folders up to date, since an operator may use them next. */
  async close(forced: AbortSignal): Promise<void> {
    this.#closed.abort();
    clearInterval(this.#timer);
    await this.#group?.readBarrier({ timeoutMs: DATA_LIMITS.lastReadMs }).catch(() => undefined);
    if (await this.replica.close(forced)) return;
    const advice = 'do not run the program on them without Bellwether';
    this.#log.event('dataObstacle', `this replica's folders are not up to date: ${advice}`);
  }

  readonly #look = (): void => {
    if (this.#closed.signal.aborted) return;
    const holder = holderAmong(replicasOf(this.#app));
    const status = (this.status = this.#currentStatus());
    if (status?.edited.length && holder?.stage === 'running') void this.#yieldTo(holder);
    if (status?.isActive === false) this.#lag!.look(holder, this.#app);
    const hasRival = (): boolean =>
      replicasOf(this.#app).some((it) => it.id !== this.#app.replica.id && it.data?.offer?.files);
    if (status?.isActive === false)
      this.#offers.update(status.unadopted, status.unadopted.length > 0 && hasRival());
    const offer = status?.unadopted.length ? this.#offers.current : undefined;
    const before = this.obstacle;
    this.standing = {
      offer,
      isChosen: status !== undefined && status.chosen.length > 0,
      node: this.#group?.id,
    };
    this.obstacle = this.#obstacleOf(status);
    if (!isDeepStrictEqual(before, this.obstacle)) this.#onObstacle(before);
    this.#announce();
    this.#followProgram();
    this.#onChange();
  };

  /** A holder that has crashed stays listed for a while, so only an answer proves that the program runs. */
  async #yieldTo({ address = '' }: Replica): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    const signal = AbortSignal.timeout(DATA_LIMITS.quietMs);
    const socket = await this.#app.connect(address, { signal }).catch(() => undefined);
    this.#isAsking = false;
    if (socket?.destroy()) this.replica.discardEdits();
  }

  #obstacleOf(status: FolderStatus | undefined): Obstacle | undefined {
    if (status === undefined) return COPYING;
    if (status.isActive) return undefined;
    return this.judge(status) ?? (this.#lag!.isLagging ? LAGGING : undefined);
  }

  /** A commit takes one round trip less if the active replica leads. One try per tenure cannot flap. */
  #followProgram(): void {
    const group = this.#group;
    if (group?.leadership.role !== 'leader') return;
    const { tenure, data } = holderAmong(replicasOf(this.#app)) ?? {};
    if (data?.node === undefined || tenure === this.#followed) return;
    if (!group.status.raft.membership.voters.includes(data.node)) return;
    this.#followed = tenure;
    if (data.node !== group.id) group.transferLeadership(data.node).catch(() => undefined);
  }

  /** With what the log and the survey know. */
  #currentStatus(): FolderStatus | undefined {
    const [ofNode, status] = [this.#group?.status, this.replica.status];
    if (ofNode === undefined || status === undefined) return undefined;
    const problem = status.problem ?? this.#offers.problem ?? diskOutageOf(ofNode);
    return { ...status, problem, isReady: status.isReady && missingCopyOf(ofNode) === undefined };
  }

  #onObstacle(before: Obstacle | undefined): void {
    if (this.obstacle === undefined && this.#isAnnounced)
      this.#log.event('dataReady', 'this replica can now run the program');
    if (before?.what === this.obstacle?.what) return;
    // A failing disk has another error for each file.
    if (before?.name === 'dataFailed' && this.obstacle?.name === 'dataFailed') return;
    this.#obstacleSinceMs = performance.now();
    this.#isAnnounced = false;
  }

  /** An obstacle that passes quickly is a part of every start. */
  #announce(): void {
    const { obstacle } = this;
    if (obstacle === undefined || this.#isAnnounced) return;
    const isPassing = obstacle.name === 'dataCopying' || obstacle.name === 'dataWaiting';
    const mayPass = isPassing || obstacle.name === 'dataEdited';
    if (mayPass && performance.now() - this.#obstacleSinceMs < DATA_LIMITS.quietMs) return;
    this.#isAnnounced = true;
    this.#log.event(
      isPassing ? 'dataWaiting' : 'dataObstacle',
      `this replica ${obstacle.what}: ${obstacle.advice}`,
    );
  }
}
