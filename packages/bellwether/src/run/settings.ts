import type { BlockList } from 'node:net';
import type { FolderPlace } from '@bellwether/folder';
import type { JoinOptions } from '../app/index.ts';
import type { ListenConfig } from '../common/addresses.ts';
import type { LogSettings } from '../common/log/logger.ts';

/** `proxy` is TCP with a line of the PROXY protocol, version 1, before the client's bytes. */
export type PortKind = 'http' | 'tcp' | 'proxy';

export interface ForwardedPort {
  readonly listen: ListenConfig;
  /** The program's own port, on loopback. */
  readonly target: number;
  readonly kind: PortKind;
}

/** The request that tests readiness and health. */
export interface ReadyCheck {
  readonly port: number;
  readonly path: string;
  readonly host: string;
}

/** The program's folders. */
export interface DataSettings {
  readonly folders: readonly FolderPlace[];
  readonly exclude: readonly string[];
  /** The same patterns for files outside the folders, from the root of the file system. */
  readonly excludeOutside: readonly string[];
  readonly convertsToWal: boolean;
  readonly version: number;
  /** With `--local`, all replicas use the same folders. */
  readonly isShared: boolean;
}

/** Each is absent if the user has given the timeout that it extends. */
export interface Extensions {
  /** The time for a start that keeps working. */
  readonly workingStartMs?: number | undefined;
  /** The time for a planned drain and stop together. */
  readonly moveTimeoutMs?: number | undefined;
}

/** The settings of one supervisor, with the defaults applied. */
export interface RunSettings extends Extensions {
  readonly command: readonly [program: string, ...args: string[]];
  /** As the shell has named it, so that a start follows a link to the current release. */
  readonly workingDirectory: string | undefined;
  readonly ports: readonly ForwardedPort[];
  readonly ready: ReadyCheck | undefined;
  /** The clients whose headers about the original client are kept. */
  readonly trustedProxies: BlockList;
  readonly stopSignal: NodeJS.Signals;
  readonly leaseMs: number;
  readonly startTimeoutMs: number;
  /** The times for which its checks may fail, and may get no answer. */
  readonly unhealthyMs: number;
  readonly unansweredMs: number;
  readonly drainTimeoutMs: number;
  readonly stopTimeoutMs: number;
  readonly waitTimeoutMs: number;
  readonly waitingMax: number;
  /** The port for probes, metrics and the dashboard. */
  readonly admin: ListenConfig | undefined;
  readonly data: DataSettings | undefined;
  readonly log: LogSettings;
  /** The replicas that a list in `discovery` names. */
  readonly listedReplicas: number;
  /** Without `discovery`, the program runs alone. */
  readonly cluster: Pick<
    JoinOptions,
    | 'name'
    | 'replicaName'
    | 'discovery'
    | 'dataDir'
    | 'expectedReplicas'
    | 'tls'
    | 'witness'
    | 'backups'
    | 'history'
  >;
}
