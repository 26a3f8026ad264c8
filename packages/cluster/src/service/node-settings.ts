import type { Given } from '@bellwether/basics';
import type { ScrubPace } from '@bellwether/storage';
import type { Placement } from '../shared/consensus-options.ts';
import type { LogRetention } from '../shared/retention.ts';
import type { WitnessOption } from './witness/witness-option.ts';

/** The settings that mean the same for a server and for a node inside a program. */
export interface NodeSettings {
  /** Directory for this node's log and snapshots. Created if missing. */
  readonly dataDir: string;
  /** A separate directory for the log, for example on its own disk. Default: `dataDir`. */
  readonly dataLogDir?: string;
  /**
   * Automatically removes a voter that has been down for this long, provided that at least three
   * others exist and all are up. Must be the same on all nodes. Default: never.
   */
  readonly removeDeadAfterMs?: number;
  /**
   * Swaps the roles of a voter that has been down for this long and a standby: an up-to-date
   * learner in the same zone whose priority is not 0. Must be the same on all nodes. Default:
   * never.
   */
  readonly replaceDeadAfterMs?: number;
  /**
   * This node's failure domain, such as a rack or an availability zone. Visible to all nodes in
   * `members`. Default: the zone of its entry in `peers`.
   */
  readonly zone?: string | undefined;
  /**
   * If true (the default), the node repairs a damaged data directory or a diverged state
   * automatically, and waits for space on a full disk. If false, it stops or refuses to start.
   */
  readonly selfRepair?: boolean | undefined;
  /**
   * By default ('spread'), a leader hands over to a voter that is clearly better connected or much
   * faster, and hosts balance the leaders of their groups. With 'manual', this node keeps what it
   * leads for as long as it works.
   */
  readonly placement?: Placement | undefined;
  /**
   * A record outside the cluster, which lets either of two voters continue without the other. Give
   * all nodes the same one. Default: none.
   */
  readonly witness?: WitnessOption | undefined;
  /** Pace of the background check of this node's files. Default: every 5 minutes, at 1 MiB/s. */
  readonly scrub?: Given<ScrubPace> | undefined;
  /** Snapshot frequency and log retention. Default: DEFAULT_RETENTION. */
  readonly retention?: Partial<LogRetention>;
}
