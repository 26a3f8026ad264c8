import type { RaftConfig, RaftNode, Random } from '@bellwether/raft';
import type { Log } from '@bellwether/storage';
import type { Clock } from '../clock.ts';
import type { DetectionTiming } from '../detection/limits.ts';
import type { History, HistoryOptions } from '../history/history.ts';
import type { OnEvent } from '../log-note.ts';
import type { RepairLogOptions } from '../repair/repair-log.ts';
import type { PeerAddress, Transport, TransportHandler } from '../transport/transport.ts';
import type { WorkListener } from '../work/no-counts.ts';
import type { DriverHealth, HealthOwner } from './health.ts';
import type { MembershipSettings } from './membership-duties.ts';
import type { ServicePort } from './service-port.ts';
import type { LogRetention } from './snapshot-taker.ts';

/** A driver that has everything but its transport. */
export interface ConnectingDriver extends TransportHandler {
  readonly core: RaftNode;
  readonly health: DriverHealth;
  readonly history: History;
}

/** What a node's consensus is made of. */
export interface DriverOptions extends MembershipSettings, RepairLogOptions {
  readonly config: RaftConfig;
  readonly log: Log;
  readonly service: ServicePort;
  readonly clock: Clock;
  /** Has the work done that inputs have caused, never within the call; `clock.soon` when absent. */
  readonly planWork?: (work: () => void) => void;
  readonly random: Random;
  /** A number that no earlier run of this node is likely to have had; below 2^32. */
  readonly incarnation: number;
  /** DEFAULT_RETENTION when absent. */
  readonly retention?: LogRetention | undefined;
  /** False: the node stops instead of repairing itself. True when absent. */
  readonly selfRepair?: boolean | undefined;
  /** Identity, and the checks of an empty log; none when absent. */
  readonly history?: HistoryOptions | undefined;
  /** Where peers are by this node's own settings. */
  readonly seeds?: readonly PeerAddress[];
  readonly detection: DetectionTiming;
  /** A line for the log. */
  readonly onEvent?: OnEvent | undefined;
  /** Its work is counted for its status when absent. */
  readonly work?: WorkListener;
  /** Makes the failure detection; one of its own when absent. */
  readonly healthOf?: (owner: HealthOwner) => DriverHealth;
  /** Makes the transport; it calls the driver from then on. */
  readonly connect: (driver: ConnectingDriver) => Transport;
}
