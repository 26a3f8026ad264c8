/* Backups of a running `Cluster`, and of the groups of a `ClusterHost` or an application. */
import { CALL_OPTIONS, realTime, type CallOptions, type KnownOptions } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import type { ClusterParts } from '../embedding/assembly.ts';
import { withTimeout } from '../../service/call-timeout.ts';
import { ClusterError, isClusterError } from '../../shared/errors.ts';
import { type Catalogue, type GroupRecord, isUnused } from '../../service/groups/catalogue.ts';
import { participants } from '../../shared/membership/members.ts';
import { pathFor, saveArchive, type SaveOptions } from '../../service/backup/archive-file.ts';
import { succeeds } from '../../service/backup/file-calls.ts';
import { withMount } from '../../service/backup/mount-process.ts';
import type { BackupInfo, HostBackupOptions } from './backup-options.ts';
import {
  groupLabel,
  type Image,
  type Manifest,
  missingText,
  type Part,
  savedGroupOf,
} from '../../service/backup/image.ts';
import { ARCHIVE_LIMITS } from '../../service/backup/limits.ts';
import { checkPath, infoOf, withClusterErrors } from './offline.ts';
import {
  encodePartHead,
  firstReply,
  type NodeFailure,
  type ReadableGroup,
  readPart,
  surveyGroups,
} from '../../service/backup/online-parts.ts';
import { historyTag } from '../../service/backup/other-history.ts';
import { PeerStreams } from '../../service/backup/peer-streams.ts';

type Parts = Pick<ClusterParts<unknown, unknown, unknown, unknown>, 'consensus'> & {
  readonly service: Pick<
    ClusterParts<unknown, unknown, unknown, unknown>['service'],
    'barrier' | 'beginBackup' | 'appliedIndex' | 'leadership' | 'onOtherMessage' | 'isBlank'
  >;
};

/** Asks for a group's state, or with `isProbe` only whether it could be sent. */
type Request = Pick<GroupRecord, 'id' | 'name'> & { readonly isProbe?: true };

const HOST_BACKUP_OPTIONS: KnownOptions<HostBackupOptions> = { ...CALL_OPTIONS, groups: true };

/** Lets a host find the ReplicaBackups of each of its Clusters. */
const registry = new WeakMap<object, ReplicaBackups>();

/** Takes backups of one running group. */
export class ReplicaBackups {
  readonly parts: Parts;
  readonly dataDir: string;
  readonly #clusterId: string;
  readonly #groupId: number | undefined;

  constructor(
    cluster: object,
    parts: Parts,
    {
      dataDir,
      clusterId = 'bellwether',
    }: { readonly dataDir: string; readonly clusterId?: string | undefined },
    groupId: number | undefined,
  ) {
    this.#groupId = groupId;
    this.dataDir = dataDir;
    this.parts = parts;
    this.#clusterId = clusterId;
    registry.set(cluster, this);
  }

  get isBlank(): boolean {
    return this.parts.service.isBlank;
  }

  write(file: string, options: CallOptions): Promise<BackupInfo> {
    const place = { file, dataDir: this.dataDir };
    return writeBackup(place, options, CALL_OPTIONS, (signal) => this.image(signal));
  }

  async image(signal?: AbortSignal): Promise<Image> {
    const manifest = await this.manifest('cluster', signal);
    const nodes = [this.parts.consensus.nodeId];
    const source = { group: null, nodes, read: () => this.stream(signal) };
    return { manifest, parts: readPart({ ...source, ...explaining(null) }) };
  }

  /** Resolves once this node has every acknowledged write. The manifest lists no groups. */
  async manifest(kind: Manifest['kind'], signal?: AbortSignal): Promise<Manifest> {
    await this.catchUp(signal);
    const { raft, history } = this.parts.consensus.status;
    return {
      kind,
      clusterId: this.#clusterId,
      createdMs: realTime.wallMs(),
      members: [...participants(raft.membership)],
      newestGroup: 0,
      groups: [],
      history: historyTag({ dataDir: this.dataDir, identity: history?.id, groupId: this.#groupId }),
    };
  }

  catchUp(signal?: AbortSignal): Promise<void> {
    return this.#whenCurrent(() => undefined, signal);
  }

  head(): Pick<Part, 'index' | 'term' | 'timeMs'> {
    const { consensus, service } = this.parts;
    const timeMs = consensus.status.timeMs ?? realTime.wallMs();
    return { index: service.appliedIndex, term: service.leadership.term, timeMs };
  }

  /** Yields the head, then a snapshot that contains every write acknowledged before the call. */
  async *stream(signal?: AbortSignal): AsyncGenerator<Uint8Array> {
    const begin = () => ({ head: this.head(), chunks: this.parts.service.beginBackup() });
    const { head, chunks } = await this.#whenCurrent(begin, signal);
    try {
      yield encodePartHead(head);
      for (let next = await chunks.next(); next.done !== true; next = await chunks.next()) {
        yield next.value;
      }
    } finally {
      await chunks.return?.();
    }
  }

  /** Runs `act` in the turn in which the state is current, so that no restore can intervene. */
  #whenCurrent<T>(act: () => T, signal: AbortSignal | undefined): Promise<T> {
    const timeoutMs = ARCHIVE_LIMITS.leaderMsMax;
    const kind = {
      what: 'waiting for a leader',
      afterwards: 'nothingHappens',
      timeoutMs,
    } as const;
    return withTimeout<T>(kind, { signal }, (waiter) =>
      this.parts.service.barrier('linearizable', {
        resolve: () => {
          try {
            waiter.resolve(act());
          } catch (error) {
            waiter.reject(error as Error);
          }
        },
        reject: (error) => waiter.reject(error),
      }),
    );
  }
}

/** The default group of a host or an application. */
interface DefaultGroupSource {
  readonly consensus: Parts['consensus'];
  readonly catalogue: Catalogue;
}

/** Takes backups of a node's state machines, and sends its peers the groups that they lack. */
export class GroupBackups {
  readonly #consensus: Parts['consensus'];
  readonly #catalogue: Catalogue;
  readonly #find: (name: string) => object | undefined;
  readonly #streams: PeerStreams<Request>;

  /** @param find returns the `Cluster` of a group that is open on this node */
  constructor(
    { consensus, catalogue }: DefaultGroupSource,
    find: (name: string) => object | undefined,
  ) {
    this.#consensus = consensus;
    this.#catalogue = catalogue;
    this.#find = find;
    this.#streams = new PeerStreams(
      (to, bytes) => consensus.sendTo(to, bytes),
      (group) => this.#ownStream(group),
    );
  }

  /** True if every group is open on this node, and known to hold no data. */
  get areBlank(): boolean {
    return [...this.#catalogue.groups.keys()].every((name) => {
      const cluster = this.#find(name);
      return cluster !== undefined && registry.get(cluster)?.isBlank === true;
    });
  }

  /** Returns false if the message is of another kind. */
  onMessage(from: NodeId, bytes: Uint8Array): boolean {
    return this.#streams.onMessage(from, bytes);
  }

  /** Adds the named groups to the state of the default group, which must be up to date. */
  async image(
    manifest: Omit<Manifest, 'newestGroup' | 'groups'>,
    first: Part,
    { groups, signal }: Pick<HostBackupOptions, 'groups' | 'signal'> = {},
  ): Promise<Image> {
    const { readable, missing } = await surveyGroups(
      this.#select(groups),
      this.#consensus.status,
      ({ id, name }, node) => firstReply(this.#read(node, { id, name, isProbe: true }, signal)),
    );
    const listed = {
      newestGroup: this.#catalogue.newest,
      groups: readable.map(({ group }) => savedGroupOf(group)),
      ...(missing.length > 0 && { missing }),
    };
    return { manifest: { ...manifest, ...listed }, parts: this.#parts(first, readable, signal) };
  }

  #select(names: readonly string[] | undefined): readonly GroupRecord[] {
    const { groups } = this.#catalogue;
    if (names === undefined) return [...groups.values()].filter((it) => !isUnused(it));
    if (!Array.isArray(names))
      throw new ClusterError('BAD_OPTIONS', 'groups must be an array of names');
    return [...new Set<string>(names)].map((name) => {
      const group = groups.get(name);
      if (group === undefined) throw new ClusterError('NO_GROUP', `there is no group ${name}`);
      return group;
    });
  }

  async *#parts(
    first: Part,
    groups: readonly ReadableGroup[],
    signal?: AbortSignal,
  ): AsyncGenerator<Part> {
    yield first;
    for (const { group, nodes } of groups) {
      const { id, name } = group;
      const read = (node: NodeId) => this.#read(node, { id, name }, signal);
      yield* readPart({ group: name, nodes, read, ...explaining(name) });
    }
  }

  #read(node: NodeId, request: Request, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
    return node === this.#consensus.nodeId
      ? this.#ownStream(request, signal)
      : this.#streams.request(node, request);
  }

  async *#ownStream(
    { id, name, isProbe }: Request,
    signal?: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    const replica = this.#catalogue.groups.get(name)?.id === id ? this.#find(name) : undefined;
    if (replica === undefined) throw new ClusterError('NO_GROUP', 'it is not open there');
    const backups = registry.get(replica) as ReplicaBackups;
    if (isProbe) await backups.catchUp(signal);
    else yield* backups.stream(signal);
  }
}

/** Takes backups of all groups of a host. */
export class HostBackups {
  readonly #defaultGroup: ReplicaBackups;
  readonly #groups: GroupBackups;

  constructor(
    defaultGroup: object,
    catalogue: Catalogue,
    find: (name: string) => object | undefined,
  ) {
    this.#defaultGroup = registry.get(defaultGroup) as ReplicaBackups;
    const { consensus, service } = this.#defaultGroup.parts;
    this.#groups = new GroupBackups({ consensus, catalogue }, find);
    service.onOtherMessage = (from, bytes) => this.#groups.onMessage(from, bytes);
  }

  get isBlank(): boolean {
    return this.#groups.areBlank;
  }

  write(file: string, options: HostBackupOptions): Promise<BackupInfo> {
    const { dataDir } = this.#defaultGroup;
    return writeBackup({ file, dataDir }, options, HOST_BACKUP_OPTIONS, (signal) =>
      this.image({ groups: options.groups, signal }),
    );
  }

  async image({ groups, signal }: HostBackupOptions = {}): Promise<Image> {
    const manifest = await this.#defaultGroup.manifest('host', signal);
    const first = { group: null, ...this.#defaultGroup.head(), chunks: [] };
    return this.#groups.image(manifest, first, { groups, signal });
  }
}

function explaining(group: string | null) {
  return {
    isLocalTo: (error: Error) => !isClusterError(error, 'ABORTED', 'TIMED_OUT'),
    explain: (failures: readonly NodeFailure[]): Error => {
      const reasons = failures.map(({ node, error }) => `node ${node}: ${error.message}`);
      const reason = reasons.join('; ') || 'none of its nodes can be reached';
      const message = `${groupLabel(group)} cannot be backed up: ${reason}`;
      return new ClusterError('BACKUP_FAILED', message, { cause: failures.at(-1)?.error });
    },
  };
}

function writeBackup(
  { file, dataDir }: { readonly file: string; readonly dataDir: string },
  options: CallOptions,
  known: KnownOptions<CallOptions>,
  imageOf: (signal: AbortSignal) => Promise<Image>,
): Promise<BackupInfo> {
  const kind = { what: 'the backup', afterwards: 'mayHappen', known } as const;
  return withTimeout(kind, options, (waiter) => {
    const controller = new AbortController();
    const { signal } = controller;
    const work = async (): Promise<BackupInfo> => {
      checkPath('the file', file);
      return await withMount(file, signal, async (files) => {
        // No state is pinned for a mount that hangs already.
        await succeeds(files.call('stat', file));
        return saveRunning(await imageOf(signal), file, { signal, dataDir, files });
      });
    };
    withClusterErrors('BACKUP_FAILED', work).then(
      (info) => waiter.resolve(info),
      (error: Error) => waiter.reject(error),
    );
    return () => controller.abort();
  });
}

/** @throws as `saveArchive`; ClusterError BACKUP_FAILED after saving an image that lacks groups */
export async function saveRunning(
  image: Image,
  file: string,
  options: SaveOptions = {},
): Promise<BackupInfo> {
  const path = await pathFor(image.manifest, file, options.files);
  const info = infoOf(await saveArchive(image, path, options));
  if (info.missing === undefined) return info;
  const message = `${missingText(info.missing)}. The other groups were saved to ${path}`;
  throw new ClusterError('BACKUP_FAILED', message);
}
