import type { Log } from '@bellwether/storage';
import type { Delivery } from '../driver/delivery.ts';
import type { DriverFailureDetector } from '../driver/failure-detector.ts';
import type { LocalNode } from '../driver/local-node.ts';
import type { Restorer } from '../driver/restorer.ts';
import type { SnapshotTaker } from '../driver/snapshot-taker.ts';
import type { History } from '../history/history.ts';
import type { WorkListener } from '../../shared/work/no-counts.ts';

/** The parts of a driver that repairs work with. */
export interface RepairedNode extends LocalNode {
  readonly log: Log;
  readonly delivery: Delivery;
  readonly restorer: Restorer;
  readonly snapshots: SnapshotTaker;
  readonly work: WorkListener;
  readonly history: Pick<History, 'repair'>;
  readonly health: Pick<DriverFailureDetector, 'disk' | 'vitalsOf'>;
  readonly isStopped: boolean;
  /** Restores the service from the log's newest snapshot, which came from a peer. */
  replaceState(): void;
  /** Stops the node. */
  fail(error: Error): void;
  /** Schedules the driver's work. */
  onPersisted(): void;
}
