/* What probes, metrics and the dashboard read of a node, besides its public properties. */
import { realTime } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import type { GroupKeeper } from '../service/groups/group-keeper.ts';
import type { Leadership } from '../shared/service.ts';
import type { Cluster } from './cluster.ts';
import type { ClusterOptions } from './options.ts';
import type { BackupStatus } from '../service/backup/schedule/backup-record.ts';
import type { DatabaseFacts } from './database-facts.ts';

export type InspectedCluster = Pick<
  Cluster,
  | 'id'
  | 'status'
  | 'leadership'
  | 'failovers'
  | 'appliedIndex'
  | 'pending'
  | 'failure'
  | 'inspection'
> & { on(event: 'leadership', listener: () => void): unknown };

/** The state of a node at one moment. */
export interface Inspection {
  readonly options: Pick<
    ClusterOptions,
    | 'peers'
    | 'dataDir'
    | 'dataLogDir'
    | 'replaceDeadAfterMs'
    | 'onEvent'
    | 'clusterId'
    | 'backups'
    | 'requestTimeoutMs'
  >;
  readonly times: LeadershipTimes;
  readonly database: DatabaseFacts | undefined;
  readonly isNamedGroup: boolean;
  readonly isStopping: boolean;
  /** Undefined unless this node has a backup schedule. */
  readonly backups: BackupStatus | undefined;
  /** Undefined with fixed `peers`. */
  readonly discovered:
    | {
        readonly problem: string | undefined;
        readonly failure: Error | undefined;
        readonly isLeftOut: boolean;
      }
    | undefined;
  /** Present for a ClusterHost. */
  readonly host?: {
    readonly defaultGroup: InspectedCluster;
    readonly keeper: GroupKeeper;
  };
  readonly sendTo: (node: NodeId, bytes: Uint8Array) => void;
  /** Adds a listener for the messages of `sendTo`. It must ignore those of other formats. */
  readonly listen: (onMessage: (from: NodeId, bytes: Uint8Array) => void) => void;
}

interface Clocks {
  readonly nowMs: () => number;
  readonly wallMs: () => number;
}

/** How long a replica has run, led, or lacked a leader. */
export class LeadershipTimes {
  readonly #clocks: Clocks;
  readonly #startedMs: number;
  #notServingSinceMs: number | undefined;
  #leadingSince: { readonly ms: number; readonly wallMs: number } | undefined;

  constructor(clocks: Clocks = realTime) {
    this.#clocks = clocks;
    this.#startedMs = clocks.nowMs();
    this.#notServingSinceMs = this.#startedMs;
  }

  onLeadership({ role, isServing }: Leadership): void {
    const nowMs = this.#clocks.nowMs();
    if (isServing) this.#notServingSinceMs = undefined;
    else this.#notServingSinceMs ??= nowMs;
    if (role !== 'leader' || !isServing) this.#leadingSince = undefined;
    else this.#leadingSince ??= { ms: nowMs, wallMs: this.#clocks.wallMs() };
  }

  report() {
    const nowMs = this.#clocks.nowMs();
    const sinceMs = this.#notServingSinceMs;
    return {
      uptimeMs: nowMs - this.#startedMs,
      leadingSinceMs: this.#leadingSince?.wallMs,
      leaderUptimeMs: nowMs - (this.#leadingSince?.ms ?? nowMs),
      leaderlessMs: sinceMs === undefined ? undefined : nowMs - sinceMs,
    };
  }
}
