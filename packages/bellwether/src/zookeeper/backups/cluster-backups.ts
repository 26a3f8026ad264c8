import {
  encodePartHead,
  firstReply,
  groupLabel,
  type GroupRecord,
  type Image,
  type NodeFailure,
  nodesToAsk,
  type Part,
  PeerStreamError,
  PeerStreams,
  type ReadableGroup,
  readPart,
  savedGroupOf,
  surveyGroups,
  type BackupSource,
} from '@bellwether/cluster/internal';
import { lastZxid, ownsRoot } from '@bellwether/coordination';
import type { Identity } from '@bellwether/protocol';
import type { NodeId } from '@bellwether/raft';
import { ZookeeperFileError } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import { Refusal } from '../../common/refusal.ts';
import { serverIdOf } from '../../common/server-id.ts';
import { endpointsOf } from '../../node/groups/group-ports.ts';
import type { NodeGroups } from '../../node/groups/node-groups.ts';
import { MessageKind } from '../../node/peer-messages.ts';
import type { Replica } from '../../node/replica.ts';
import type { BackupContent } from '../backup-format/backup-content.ts';
import { checked } from '../backup-format/cluster-file.ts';
import { tagOfReplica } from '../backup-format/tree-tag.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import type { Backups, Requester } from './backups.ts';
import { INDETERMINATE, type Restored, type RestoreOptions } from './running-restore.ts';

/** The backups of one tree, on this node or through a peer. */
export type TreeBackups = Pick<Backups, 'backUp' | 'checkRestore' | 'restore'>;

interface Reader {
  readonly caller: readonly Identity[];
  /** A user when absent, as in requests of older releases. */
  readonly requester?: Requester | undefined;
}

/** A request to a peer that has the group. The peer checks the caller's permissions. */
type Request = { readonly group: string } &
  /** A probe asks only whether the state could be sent. */
  (
    | ({ readonly type: 'backup'; readonly isProbe?: true } & Reader)
    /** Without a file's token, the restore is only checked. */
    | { readonly type: 'restore'; readonly wishes: RestoreOptions; readonly token?: string }
  );

interface Selection extends Pick<Reader, 'requester'> {
  /** The named groups to include, as far as they exist; all when absent. */
  readonly only?: readonly string[] | undefined;
  /** Whether a group that is down fails when its part is read, or is listed as missing. */
  readonly downGroups: 'fail' | 'omit';
}

/** `/`, `/zookeeper`, and its `config` and `quota`. */
const SYSTEM_ZNODES = 4;
const SUPER_USER = [{ scheme: 'super', id: '' }];
const NOT_HERE = 404;
const BUSY = 429;

/** Backups of all groups, including those that have no replica on this node. */
export class ClusterBackups implements BackupSource {
  readonly #groups: NodeGroups<ZookeeperServer>;
  readonly #defaultGroup: Replica<ZookeeperServer>;
  readonly #streams: PeerStreams<Request>;

  constructor(groups: NodeGroups<ZookeeperServer>) {
    const { options, messages } = groups.defaultGroup;
    this.#groups = groups;
    this.#defaultGroup = groups.defaultGroup;
    this.#streams = new PeerStreams(
      (to, bytes) => options.consensus.sendTo(to, bytes),
      (request, from) => this.#serve(request, from),
    );
    messages.on(MessageKind.backupStream, (from, message) => {
      this.#streams.onMessage(from, message);
    });
  }

  /** The named groups of the cluster. */
  get groups(): ReadonlyMap<string, GroupRecord> {
    return this.#groups.records;
  }

  get contents(): NonNullable<BackupSource['contents']> {
    const { coordinator } = this.#defaultGroup.service;
    if (lastZxid(coordinator) > coordinator.lastAppliedIndex) return 'restored';
    const replicas = [...this.groups.keys()].map((name) => this.#groups.replicaOf(name));
    const isEmpty = [this.#defaultGroup, ...replicas].every(
      (replica) => replica?.service.coordinator.znodeCount === SYSTEM_ZNODES,
    );
    return isEmpty ? 'empty' : 'written';
  }

  /** @throws Refusal; DataError; ClusterError */
  async save<T>(write: (image: Image) => Promise<T>): Promise<T> {
    const image = await this.image(SUPER_USER, { downGroups: 'omit', requester: 'schedule' });
    return await write(checked(image, []));
  }

  /**
   * The groups one after the other, each with every write that was acknowledged before this call.
   *
   * @throws Refusal, here or while the parts are read
   */
  async image(caller: readonly Identity[], selection: Selection): Promise<Image> {
    const { only, downGroups, requester } = selection;
    await this.#defaultGroup.service.backups.checkMayRead(caller);
    const { consensus, settings, wallMs } = this.#defaultGroup.options;
    const groups = [...this.groups.values()].filter(({ name }) => only?.includes(name) ?? true);
    const { readable, missing } =
      downGroups === 'omit'
        ? await surveyGroups(groups, consensus.status, ({ name }, node) => this.#probe(name, node))
        : { readable: groups.map((group) => this.#withNodes(group)), missing: [] };
    const endpoints = endpointsOf(
      consensus.status,
      settings,
      this.#defaultGroup.clientAddress?.port ?? 0,
    );
    const manifest = {
      kind: 'server',
      clusterId: settings.clusterId,
      createdMs: Math.round(wallMs()),
      members: endpoints.map(({ id }) => id),
      basePort: Math.min(...endpoints.map(({ clientPort }) => clientPort)),
      newestGroup: this.#defaultGroup.catalogue.state.newest,
      groups: readable.map(({ group }) => savedGroupOf(group)),
      history: tagOfReplica(this.#defaultGroup),
      ...(missing.length > 0 && { missing }),
    } as const;
    return { manifest, parts: this.#parts([null, ...readable], { caller, requester }) };
  }

  /** For a group that is not open on this node; undefined if the cluster has none of that name. */
  throughPeers(name: string): TreeBackups | undefined {
    const group = this.groups.get(name);
    if (group === undefined) return undefined;
    const request = { type: 'restore', group: name } as const;
    return {
      backUp: async (caller, use) => {
        const parts = this.#parts([this.#withNodes(group)], { caller });
        for await (const { index, bytes = 0, chunks } of parts) {
          return await use({ zxid: index, bytes, chunks: chunks as BackupContent['chunks'] });
        }
        throw new Refusal(NOT_HERE, `there is no group ${name}`);
      },
      checkRestore: async (wishes) => void (await this.#ask(group, { ...request, wishes })),
      restore: (backup, wishes) =>
        this.#streams.offer(backup, (token) => this.#ask(group, { ...request, wishes, token })),
    };
  }

  #withNodes(group: GroupRecord): ReadableGroup {
    return { group, nodes: nodesToAsk(group, this.#defaultGroup.options.consensus.status) };
  }

  async #probe(group: string, node: NodeId): Promise<void> {
    const request = { type: 'backup', group, caller: SUPER_USER, isProbe: true } as const;
    const isOwn = node === this.#defaultGroup.settings.nodeId;
    await firstReply(isOwn ? this.#serve(request, node) : this.#streams.request(node, request));
  }

  async *#parts(groups: readonly (ReadableGroup | null)[], reader: Reader): AsyncGenerator<Part> {
    const { consensus } = this.#defaultGroup.options;
    for (const record of groups) {
      const group = record?.group.name ?? null;
      yield* readPart({
        group,
        nodes: record?.nodes ?? [consensus.nodeId],
        read: (node) =>
          group === null || node === consensus.nodeId
            ? this.#ownTree(group, reader)
            : this.#streams.request(node, { type: 'backup', group, ...reader }),
        isLocalTo: (error) => [undefined, NOT_HERE, BUSY].includes(statusOf(error)),
        explain: (failures) => refusalOf(group, failures, 503),
      });
    }
  }

  /** The tree stays frozen until the stream is closed. */
  async *#ownTree(group: string | null, { caller, requester }: Reader): AsyncGenerator<Uint8Array> {
    const { service, options } = this.#replica(group);
    let release = (): void => {};
    let released: Promise<void> | undefined;
    const content = await new Promise<BackupContent>((resolve, reject) => {
      const hold = (frozen: BackupContent): Promise<void> => {
        resolve(frozen);
        return new Promise((done) => (release = done));
      };
      released = service.backups.backUp(caller, hold, requester).catch(reject);
    });
    try {
      if (!ownsRoot(service.coordinator, caller)) {
        throw new Refusal(
          403,
          'this needs a user with all five permissions on /, or the super user',
        );
      }
      const timeMs = options.consensus.status.timeMs ?? options.wallMs();
      const { zxid: index, bytes } = content;
      yield encodePartHead({ index, bytes, term: service.replica.leadership.term, timeMs });
      yield* content.chunks;
    } finally {
      release();
      await released;
    }
  }

  #replica(group: string | null): Replica<ZookeeperServer> {
    if (group === null) return this.#defaultGroup;
    const replica = this.#groups.replicaOf(group);
    if (replica === undefined) throw new Refusal(NOT_HERE, 'the group is not open there');
    return replica;
  }

  /** Asks one peer: a file can be sent only once. */
  async #ask(group: GroupRecord, request: Request & { type: 'restore' }): Promise<Restored> {
    const { consensus } = this.#defaultGroup.options;
    const node = nodesToAsk(group, consensus.status).find((id) => id !== consensus.nodeId);
    if (node === undefined) throw refusalOf(group.name, [], 503);
    try {
      const chunks: Uint8Array[] = [];
      // A restore takes as long as its upload, and the peer limits each of its steps.
      for await (const chunk of this.#streams.request(node, request, Infinity)) chunks.push(chunk);
      return JSON.parse(Buffer.concat(chunks).toString()) as Restored;
    } catch (error) {
      const ifSilent = request.token === undefined ? 503 : INDETERMINATE;
      throw refusalOf(group.name, [{ node, error: error as Error }], ifSilent);
    }
  }

  async *#serve(request: Request, from: NodeId): AsyncGenerator<Uint8Array> {
    const { backups } = this.#replica(request.group).service;
    if (request.type === 'backup') {
      if (request.isProbe) return await backups.catchUp();
      return yield* this.#ownTree(request.group, request);
    }
    const { wishes, token } = request;
    try {
      const restored = await (token === undefined
        ? backups.checkRestore(wishes)
        : backups.restore(this.#streams.accept(from, token), wishes));
      yield Buffer.from(JSON.stringify(restored ?? {}));
    } catch (error) {
      const isAboutFile = [ZookeeperFileError, DataError, PeerStreamError].some(
        (kind) => error instanceof kind,
      );
      throw isAboutFile ? new Refusal(400, (error as Error).message) : error;
    }
  }
}

const statusOf = (error: Error): number | undefined => (error as Partial<Refusal>).httpStatus;

function refusalOf(
  group: string | null,
  failures: readonly NodeFailure[],
  ifSilent: number,
): Refusal {
  const reasons = failures.map(({ node, error }) => `node ${serverIdOf(node)}: ${error.message}`);
  const last = failures.at(-1);
  const status = last === undefined ? 503 : (statusOf(last.error) ?? ifSilent);
  const reason = reasons.join('; ') || 'none of its nodes is connected';
  return new Refusal(status === NOT_HERE ? 503 : status, `${groupLabel(group)}: ${reason}`);
}
