import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { sleep } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import { lockHolder, PRIVATE_DIRECTORY } from '@bellwether/storage';
import { compareEnds } from '../backup/best-log.ts';
import { ClusterError } from '../../shared/errors.ts';
import { areRivals, belongsTo, checkNotRenamed, hasRivals } from './data-ownership.ts';
import { pathsOf, rivalsText, type DataOwner } from './data-ownership.ts';
import { tryClaim, type Release } from './directory-claim.ts';
import type { FormationSettings, ReplicaRecord } from './environment.ts';
import { FORMATION_LIMITS } from './limits.ts';
import { dataDirFailure, readReplicaFile, restoredClusterOf } from './replica-file.ts';
import { unusableDirectory, writeReplicaFile } from './replica-file.ts';
import {
  findStoredReplicas,
  ifReadable,
  storedMembershipOf,
  votesIn,
  type StoredMembership,
  type StoredReplica,
} from './stored-replicas.ts';

/** A directory that this replica has claimed. */
export interface ReplicaDirectory {
  readonly path: string;
  /** The number of its folder, which is usually the port that its first replica had. */
  readonly number: number | undefined;
  readonly record: ReplicaRecord | undefined;
  /** Set instead of `record` for the data of a restore or a recovery. */
  readonly restoredCluster: string | undefined;
  readonly release: Release;
}

interface DirectoriesOptions extends DataOwner {
  /** True if the replica answers at its folder's port. */
  readonly answers: (replica: StoredReplica) => Promise<boolean>;
  readonly onWarning: (text: string) => void;
}

type Replicas = readonly StoredReplica[];

/**
 * Gives a replica its directory within `dataDir`. The choice depends only on what is stored there,
 * and never on a port. docs/internals/formation.md has the rules.
 *
 * Its methods throw ClusterError DATA_DIR_FAILED or `locked`.
 */
export class ReplicaDirectories {
  readonly #options: DirectoriesOptions;
  /** The replicas of this cluster that the latest search found. */
  #own: Replicas = [];
  #hasSearched = false;

  constructor(options: DirectoriesOptions) {
    this.#options = options;
  }

  /** The cluster whose data the latest call has found. */
  get storedCluster(): FormationSettings['storedCluster'] {
    const clusterId = this.#own.find((it) => it.clusterId !== undefined)?.clusterId;
    if (clusterId === undefined) return undefined;
    return { id: clusterId.slice(this.#options.name.length + 1), paths: pathsOf(this.#own) };
  }

  /** The replicas that have a directory here, of any name. None if that cannot be read. */
  storedIds(): readonly NodeId[] {
    const stored = ifReadable(() => findStoredReplicas(this.#options.dataDir)) ?? [];
    return stored.flatMap(({ record }) => record?.id ?? []);
  }

  /** Claims the directory of a replica that is not running, if there is one. */
  adopt(): Promise<ReplicaDirectory | undefined> {
    return this.#withClusterErrors(async () => {
      await this.#search();
      for (const replica of inOrderOfNeed(await this.#stoppedAmong(this.#own))) {
        const release = await tryClaim(replica.path, 'replica');
        if (release !== undefined) return releasingOnError(release, this.#read(replica, release));
      }
      this.#checkMayAdd();
      return undefined;
    });
  }

  /** Claims an unused directory for a new member, and writes its record. */
  create(record: ReplicaRecord, port: number): Promise<ReplicaDirectory> {
    return this.#withClusterErrors(async () => {
      const unlock = await this.#lockLayout();
      try {
        const all = await this.#search();
        this.#checkMayAdd();
        const stored = this.storedCluster;
        if (stored !== undefined && stored.id !== record.cluster.id) {
          throw dataDirFailure(
            `${stored.paths} holds cluster ${stored.id}, which this replica has not found. Give ` +
              'all replicas the same `discovery` and `port`, and each cluster its own dataDir',
          );
        }
        return await this.#createBeside(all, record, port);
      } finally {
        unlock();
      }
    });
  }

  /** Updates `#own`, and returns the replicas of all names. */
  async #search(): Promise<Replicas> {
    const { dataDir, name } = this.#options;
    mkdirSync(dataDir, { recursive: true, ...PRIVATE_DIRECTORY });
    const all = findStoredReplicas(dataDir);
    const own = all.filter((replica) => belongsTo(name, replica));
    if (own.length === 0 && !this.#hasSearched) checkNotRenamed(this.#options, all);
    this.#own = hasRivals(own) ? await this.#runningCluster(own) : own;
    this.#hasSearched = true;
    return all;
  }

  /** A rolling restart continues with the cluster that is running. */
  async #runningCluster(own: Replicas): Promise<Replicas> {
    const stopped = await this.#stoppedAmong(own);
    const running = own.filter((replica) => !stopped.includes(replica));
    const cluster = own.filter((one) => !running.some((other) => areRivals(one, other)));
    const text = rivalsText(this.#options, own);
    if (hasRivals(running) || hasRivals(cluster)) throw dataDirFailure(text);
    const outcome = `Continuing with ${pathsOf(cluster)}; a start after a full stop will fail`;
    if (!this.#hasSearched) this.#options.onWarning(`${text}. ${outcome}`);
    return cluster;
  }

  /** An older release takes no claim, and its lock looks stale from another container. */
  async #stoppedAmong(replicas: Replicas): Promise<Replicas> {
    const isRunning = async (it: StoredReplica): Promise<boolean> =>
      it.hasLockFile && (lockHolder(it.path) !== undefined || (await this.#options.answers(it)));
    const running = await Promise.all(replicas.map(isRunning));
    return replicas.filter((_, at) => !running[at]);
  }

  async #read({ path, number }: StoredReplica, release: Release): Promise<ReplicaDirectory> {
    const { name } = this.#options;
    const record = await readReplicaFile(path, name);
    const restoredCluster = record === undefined ? restoredClusterOf(path, name) : undefined;
    return { path, number, record, restoredCluster, release };
  }

  #checkMayAdd(): void {
    if (this.#options.isShared || this.#own.length === 0) return;
    const pid = lockHolder(this.#own[0]!.path);
    throw new ClusterError(
      'locked',
      `${pathsOf(this.#own)} is in use by ${pid ? `process ${pid}` : 'another replica'}. Stop it, ` +
        "give each replica its own dataDir, or use discovery 'local' for all of them",
    );
  }

  /** Replicas create their directories one at a time, so each sees the records of the others. */
  async #lockLayout(): Promise<Release> {
    const { dataDir } = this.#options;
    const { tickMs, layoutLockMsMax } = FORMATION_LIMITS;
    for (let waitedMs = 0; waitedMs < layoutLockMsMax; waitedMs += tickMs) {
      const release = await tryClaim(dataDir, 'layout');
      if (release !== undefined) return release;
      await sleep(tickMs);
    }
    const message = `another replica is stuck while it creates its folder in ${dataDir}: stop it`;
    throw new ClusterError('locked', message);
  }

  async #createBeside(all: Replicas, record: ReplicaRecord, port: number) {
    const { dataDir, name, isShared } = this.#options;
    const first = port === 0 ? FORMATION_LIMITS.port : port;
    for (let number = isShared ? first : undefined; ; number = number ? number + 2 : first) {
      if (all.some((replica) => replica.number === number)) continue;
      const path = number === undefined ? dataDir : join(dataDir, String(number));
      mkdirSync(path, { recursive: true, ...PRIVATE_DIRECTORY });
      const release = await tryClaim(path, 'replica');
      if (release === undefined) continue;
      await releasingOnError(release, writeReplicaFile(path, name, record, 'create'));
      return { path, number, record, restoredCluster: undefined, release };
    }
  }

  #withClusterErrors<T>(work: () => Promise<T>): Promise<T> {
    return work().catch((cause: unknown) => {
      throw unusableDirectory(this.#options.dataDir, cause);
    });
  }
}

/**
 * Fewer replicas may start than there are directories, so the voters come first. A replica that
 * has handed over its vote may have written last. Logs are read only as far as needed.
 */
function* inOrderOfNeed(replicas: Replicas): Generator<StoredReplica> {
  const others: StoredReplica[] = [];
  let newest: StoredMembership | undefined;
  for (const replica of replicas) {
    const isOnlyChoice = replicas.length === 1 || replica.isRestored;
    const own = isOnlyChoice ? undefined : storedMembershipOf(replica);
    if (own !== undefined && compareEnds(own.end, (newest ?? own).end) >= 0) newest = own;
    if (own === undefined || (!own.wasLeaving && votesIn(newest!, replica))) yield replica;
    // A directory without a record may be a voter's, so its error must not stay hidden.
    else if (replica.record === undefined) others.unshift(replica);
    else others.push(replica);
  }
  yield* others.sort((a, b) => Number(votesIn(newest!, b)) - Number(votesIn(newest!, a)));
}

function releasingOnError<T>(release: Release, work: Promise<T>): Promise<T> {
  return work.catch((error: unknown) => {
    release();
    throw error;
  });
}
