import type { IncomingMessage } from 'node:http';
import { decodeArchive, type Image, type Manifest } from '@bellwether/cluster/internal';
import { UserError } from '../../common/user-error.ts';
import type { ListedGroup } from '../../remote/cluster-check/group-health.ts';
import { type AdminEndpoint, withoutTls } from '../../remote/admin/admin-endpoint.ts';
import {
  type AdminRequest,
  askAdmin,
  fieldsOf,
  type JsonFields,
} from '../../remote/admin/ask-admin.ts';
import { nameOf } from '../../remote/ask-word.ts';
import { NoAnswer } from '../../remote/no-answer.ts';
import { groupWithCodes } from '../../remote/older-reports.ts';
import type { BackupContent } from '../../zookeeper/backup-format/backup-content.ts';
import type { HistoryReport } from '../../zookeeper/history/changes.ts';
import type { AdminOptions } from './admin-options.ts';

/** The node answered with an error. */
export class AdminRefusal extends UserError {
  /** Undefined if the response did not come from the node itself, but perhaps from a proxy. */
  readonly httpStatus: number | undefined;

  constructor(message: string, httpStatus: number | undefined) {
    super(message);
    this.httpStatus = httpStatus;
  }
}

type Body = AsyncIterable<Uint8Array>;

const GROUP_PATH = /\/groups\/([^/]+)$/;
const TOO_OLD = 'this node is too old for whole-cluster backups: upgrade it';

/**
 * Client for one node's admin commands. Throws UserError, or ClusterError if a whole-cluster backup
 * fails in transit.
 */
export class AdminLink {
  readonly name: string;
  readonly #options: AdminOptions;
  #endpoint: AdminEndpoint;

  constructor(endpoint: AdminEndpoint, options: AdminOptions) {
    this.name = nameOf(endpoint);
    this.#endpoint = endpoint;
    this.#options = options;
  }

  /** The named group that this link addresses; null for the default group. */
  get group(): string | null {
    return GROUP_PATH.exec(this.#endpoint.path)?.[1] ?? null;
  }

  /** A link to another group on the same node. */
  ofGroup(group: string | null): AdminLink {
    const top = this.#endpoint.path.replace(GROUP_PATH, '');
    const path = group === null ? top : `${top}/groups/${group}`;
    return new AdminLink({ ...this.#endpoint, path }, this.#options);
  }

  /** Streams a backup of all groups that are up, or of the group `only`, to `use`. */
  async cluster<T>(only: string | undefined, use: (image: Image) => Promise<T>): Promise<T> {
    const query = new URLSearchParams({
      all: 'true',
      errors: 'inline',
      partial: 'true',
      ...(only !== undefined && { only }),
    });
    const response = await this.#ask('GET', `snapshot?${query.toString()}`);
    try {
      if (response.headers['snapshot_size'] !== undefined) {
        throw new UserError(`${this.name}: ${TOO_OLD}`);
      }
      if (response.headers['backup_groups'] === undefined) {
        throw this.#refusal(response, await fieldsOf(response));
      }
      return await use(await decodeArchive(this.name, this.#chunksOf(response)));
    } finally {
      response.destroy();
    }
  }

  /** The members and groups that a whole-cluster backup would list. */
  async manifest(): Promise<Manifest> {
    const response = await this.#ask('GET', 'snapshot?all=true&check=true');
    if (response.headers['snapshot_size'] !== undefined) response.destroy();
    const fields = await fieldsOf(response);
    if (fields['manifest'] !== undefined) return fields['manifest'] as Manifest;
    if (response.statusCode !== 200) throw this.#refusal(response, fields);
    throw new UserError(`${this.name}: ${TOO_OLD}`);
  }

  /** Streams a snapshot of the current tree to `use`. */
  snapshot<T>(use: (content: BackupContent) => Promise<T>): Promise<T> {
    return this.#download('snapshot?streaming=true', use);
  }

  /** Streams a snapshot of a past tree to `use`. */
  snapshotAt<T>(point: string, use: (content: BackupContent) => Promise<T>): Promise<T> {
    return this.#download(`snapshot_at?at=${encodeURIComponent(point)}`, use);
  }

  async history(query: URLSearchParams): Promise<HistoryReport> {
    const response = await this.#ask('GET', `history?${query.toString()}`);
    const fields = await fieldsOf(response);
    if (Array.isArray(fields['ranges'])) return fields as unknown as HistoryReport;
    throw this.#refusal(response, fields);
  }

  /** Runs a command that answers with a list under its own name. */
  async report(name: string, query: URLSearchParams): Promise<JsonFields> {
    const response = await this.#ask('GET', `${name}?${query.toString()}`);
    const fields = await fieldsOf(response);
    if (Array.isArray(fields[name])) return fields;
    throw this.#refusal(response, fields);
  }

  async #download<T>(command: string, use: (content: BackupContent) => Promise<T>): Promise<T> {
    const response = await this.#ask('GET', command);
    try {
      const zxid = Number(response.headers['last_zxid']);
      const bytes = Number(response.headers['snapshot_size']);
      if (response.statusCode !== 200 || Number.isNaN(zxid + bytes)) {
        throw this.#refusal(response, await fieldsOf(response));
      }
      return await use({ zxid, bytes, chunks: this.#chunksOf(response) });
    } finally {
      response.destroy();
    }
  }

  async restore(query: URLSearchParams, body?: Body): Promise<JsonFields> {
    const response = await this.#ask('POST', `restore?${query.toString()}`, body);
    const fields = await fieldsOf(response);
    if (response.statusCode === 200 && fields['error'] === null) return fields;
    throw this.#refusal(response, fields);
  }

  /** Applies the change in `query`, if any, and returns all groups. */
  async groups(query = new URLSearchParams()): Promise<readonly ListedGroup[]> {
    const method = query.size === 0 || query.has('health') ? 'GET' : 'POST';
    const response = await this.#ask(method, `groups?${query.toString()}`);
    const fields = await fieldsOf(response);
    if (Array.isArray(fields['groups'])) {
      return (fields['groups'] as ListedGroup[]).map((group) => {
        return group.health ? { ...group, health: groupWithCodes(group.health) } : group;
      });
    }
    if (response.statusCode !== 200) throw this.#refusal(response, fields);
    throw new UserError(
      `${this.name}: this server does not support groups: it is too old, or it is ZooKeeper`,
    );
  }

  async *#chunksOf(response: IncomingMessage): Body {
    try {
      yield* response;
    } catch {
      throw new UserError(`${this.name}: the backup was interrupted: try again`);
    }
  }

  async #ask(
    method: AdminRequest['method'],
    command: string,
    body?: Body,
  ): Promise<IncomingMessage> {
    const login = this.#options;
    const request = { method, command, body, login, timeoutMs: login.timeout };
    try {
      const response = await askAdmin(this.#endpoint, { ...request, content: 'secret' });
      // A body can be sent only once, so later requests go straight to the protocol that worked.
      if (!('encrypted' in response.socket)) this.#endpoint = withoutTls(this.#endpoint);
      return response;
    } catch (error) {
      if (!(error instanceof NoAnswer)) throw error;
      const why = body === undefined ? error.message : `the connection was lost (${error.reason})`;
      throw new UserError(`${this.name}: ${why}`);
    }
  }

  #refusal({ statusCode }: IncomingMessage, { error }: JsonFields): AdminRefusal {
    const isOwn = typeof error === 'string';
    let why = isOwn ? error : `HTTP status ${statusCode} without an error message`;
    if (statusCode === 501) why = 'this node is too old for backups and restores: upgrade it';
    if (why.startsWith('Unknown command')) why += ' (this node is too old, or lacks that group)';
    const { auth, sasl } = this.#options;
    const needsLogin = (statusCode === 401 || statusCode === 403) && !auth && !sasl;
    const advice = needsLogin ? '; to log in, set BELLWETHER_AUTH or BELLWETHER_SASL' : '';
    return new AdminRefusal(`${this.name}: ${why}${advice}`, isOwn ? statusCode : undefined);
  }
}
