import type { RaftConfig, RaftNode, Random } from '@bellwether/raft';
import type { Log } from '@bellwether/storage';
import type { Clock } from '../../shared/clock.ts';
import type { ConsensusMember, Placement } from '../../shared/consensus-options.ts';
import type { DetectionTiming } from '../../shared/detection/limits.ts';
import type { Departure } from '../../shared/failover/failover.ts';
import type { History, HistoryOptions } from '../history/history.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import type { RepairLogOptions } from '../../shared/repair/repair-log.ts';
import type { Transport, TransportHandler } from '../../shared/transport/transport.ts';
import type { WorkListener } from '../../shared/work/no-counts.ts';
import type { DriverFailureDetector, FailureDetectorOwner } from './failure-detector.ts';
import type { MembershipSettings } from './membership-duties.ts';
import type { ServicePort } from './service-port.ts';
import type { LogRetention } from '../../shared/retention.ts';
import type { NodeWitness } from '../witness/node-witness.ts';

/** A driver that is complete except for its transport. */
export interface ConnectingDriver extends TransportHandler {
  readonly core: RaftNode;
  readonly health: DriverFailureDetector;
  readonly history: History;
  readonly witness: NodeWitness;
  onDeparture(departure: Departure): void;
}

/** The dependencies and settings of a ConsensusDriver. */
export interface DriverOptions extends MembershipSettings, RepairLogOptions {
  readonly config: RaftConfig;
  readonly log: Log;
  readonly service: ServicePort;
  readonly clock: Clock;
  /** The clock of leases, which the service's thread reads too. Default: the process's uptime. */
  readonly processNowMs?: () => number;
  /** Schedules the work that inputs cause, never synchronously. Default: `clock.soon`. */
  readonly planWork?: (work: () => void) => void;
  readonly random: Random;
  /** A random number below 2^32 that distinguishes this run of the node from earlier ones. */
  readonly incarnation: number;
  /** Default: DEFAULT_RETENTION. */
  readonly retention?: LogRetention | undefined;
  /** True if the service keeps its state on disk: see DurableEvents. */
  readonly isDurable?: boolean | undefined;
  /** If false, the node stops instead of repairing itself. Default: true. */
  readonly selfRepair?: boolean | undefined;
  /** Enables the cluster identity and the checks of an empty log. */
  readonly history?: HistoryOptions | undefined;
  /** True if the service talks to a witness. */
  readonly hasWitness?: boolean | undefined;
  /** For a named group: that of the default group. */
  readonly nodeWitness?: NodeWitness | undefined;
  /** Peer addresses from this node's own settings. */
  readonly seeds?: readonly ConsensusMember[];
  readonly detection: DetectionTiming;
  /** Default: 'spread'. */
  readonly placement?: Placement | undefined;
  /** Receives log messages. */
  readonly onEvent?: OnEvent | undefined;
  /** Default: counts the work for the node's status. */
  readonly work?: WorkListener;
  /** Creates the failure detector. By default the driver has its own. */
  readonly healthOf?: (owner: FailureDetectorOwner) => DriverFailureDetector;
  /** Creates the transport, which then calls the driver. */
  readonly connect: (driver: ConnectingDriver) => Transport;
}
