import type { Given, KeyMaterial } from '@bellwether/basics';
import type { Client } from '@bellwether/client';
import type { StoredZnode } from '@bellwether/coordination';
import type { LocalTreeOf, ReplicaIdentity } from '../objects/context.ts';
import type { CrashBackend } from '../objects/crashes/crash-gate.ts';
import type { ServerRoutes } from './handler/server-routes.ts';
import type { Streams } from './streams.ts';
import type { GroupHost } from './groups/group-host.ts';

export interface TreeRestore {
  /** Returns the znode to restore in place of the backup's. */
  readonly adapt: (znode: StoredZnode) => StoredZnode;
  /** The caller accepts that databases and state machines are not restored. */
  readonly keepGroups: boolean;
}

/** The backups of an embedded server. All methods reject with a ClusterError. */
export interface BackupFiles {
  write(file: string): Promise<void>;
  /** Calls `use` with the bytes that `write` would save. They can be read until it settles. */
  read<T>(use: (chunks: AsyncIterable<Uint8Array>) => Promise<T>): Promise<T>;
  restore(file: string, options: TreeRestore): Promise<void>;
}

/** Connects an application to its cluster: an embedded server, or external servers. */
export interface Backend extends CrashBackend {
  readonly client: Client;
  readonly localTree?: LocalTreeOf | undefined;
  readonly replica: ReplicaIdentity;
  /** True if the servers are external. */
  readonly hasServers?: boolean;
  /** True if a script's replicas have no disks, and have not chosen memory. */
  readonly lacksDisk?: boolean | undefined;
  /** Why this replica cannot serve requests, or undefined if it can. */
  readonly problem: string | undefined;
  /** A problem that other replicas do not have, so that they should get this one's requests. */
  readonly ownProblem?: string | undefined;
  /** Default: true while the client is connected. */
  readonly hasLeader?: boolean;
  /** Why a database or a group that the program has asked for is not open yet. */
  readonly unopened?: string | undefined;
  /** Resolves with the client's first session. Absent if the backend has waited for that. */
  readonly joining?: Promise<void> | undefined;
  /** Resolves if waiting for `joining` would only keep the last pod out of service. */
  readonly whenAlone?: Promise<void> | undefined;
  /** An error after which this replica never serves again, so that its process should restart. */
  readonly failure?: Error | undefined;
  /** True while an embedded node knows that it cannot reach a majority. */
  readonly hasNoMajority?: boolean;
  /** With fewer replicas than this, graceful stops have ended the majority. */
  readonly stayingMin?: number;
  /** The metrics and the dashboard of the embedded server, while one runs. */
  readonly routes?: ServerRoutes | undefined;
  /** Its backups, likewise. */
  readonly backups?: BackupFiles | undefined;
  /** Absent without a `dataDir`. */
  readonly groups?: GroupHost | undefined;
  /** Absent unless this is a replica with an embedded server. */
  readonly streams?: Streams | undefined;
  /** Receives background failures. The application sets it once. */
  onError: ((error: Error, source?: string) => void) | undefined;
  /** Called when the application has joined, and so can open its databases. */
  onJoined?(): void;
  /** Absent with external servers. @throws ClusterError BAD_OPTIONS */
  renewCertificates?(material: Given<KeyMaterial>): void;
  /** Opens the session for jobs, unless `client` has to serve for them too. See `Patience`. */
  connectPatiently?(timeoutMs: number): Client | undefined;
  /** Ends the session of an ephemeral znode, if an earlier process with this `dataDir` had it. */
  endEarlierSession?(path: string): void;
  /** True if the session of an ephemeral znode is on another node, to which there is no link. */
  isOutOfReach?(path: string): boolean;
  /** Closes the client, then leaves the cluster. */
  close(): Promise<void>;
}
