import { type CallOptions, onceAborted } from '@bellwether/basics';
import {
  type CallLink,
  checkGroupName,
  ClusterError,
  type RemoteGroupHost,
} from '@bellwether/cluster/internal';
import type { GroupHost } from '../../groups/group-host.ts';
import type { AdminRequest } from '../protocol.ts';
import { ReplicaLink } from './replica-link.ts';
import type { Replicas } from './replicas.ts';
import { findReplica } from './search.ts';

/** A script's access to the application's databases, and to the replicas' admin calls. */
export class RemoteGroups implements GroupHost, RemoteGroupHost {
  readonly admin: ReplicaLink;
  readonly #replicas: Replicas;
  readonly #links = new Set<ReplicaLink>();
  readonly #closed = new AbortController();

  constructor(replicas: Replicas) {
    this.#replicas = replicas;
    this.admin = new ReplicaLink(replicas, { service: 'admin' });
  }

  attach(): Promise<never> {
    const message = 'a state machine runs only on replicas: open it on the result of joinCluster';
    return Promise.reject(new ClusterError('BAD_OPTIONS', message));
  }

  async connect(database: string, given: AbortSignal | undefined): Promise<CallLink> {
    checkGroupName(database);
    const closed = this.#closed.signal;
    if (closed.aborted) throw new ClusterError('STOPPED', 'the application is closed');
    const service = { service: 'database', database } as const;
    const signal = given ? AbortSignal.any([closed, given]) : closed;
    const first = await findReplica(this.#replicas, service, signal);
    const link = new ReplicaLink(this.#replicas, service, first);
    this.#links.add(link);
    onceAborted(link.closed, () => this.#links.delete(link));
    if (this.#closed.signal.aborted) await link.close();
    return link;
  }

  async remove(name: string, options: CallOptions): Promise<boolean> {
    checkGroupName(name);
    const request: AdminRequest = { type: 'removeGroup', name };
    return (await this.admin.call('write', request, options)) === true;
  }

  async close(): Promise<void> {
    this.#closed.abort();
    await Promise.all([this.admin, ...this.#links].map((link) => link.close()));
  }
}
