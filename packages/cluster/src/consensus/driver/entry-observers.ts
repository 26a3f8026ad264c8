import type { Entry, NodeId } from '@bellwether/raft';
import {
  commandIncarnation,
  commandOrigin,
  commandSequence,
  commandTimeMs,
} from '../../shared/command.ts';
import type { FailoverTimeline } from '../../shared/failover/failover-timeline.ts';
import type { PendingCommands } from '../forwarding/pending-commands.ts';
import type { AdmissionQueue } from './admission-queue.ts';
import type { SnapshotTaker } from './snapshot-taker.ts';

interface Owner {
  readonly id: NodeId;
  readonly snapshots: SnapshotTaker;
  readonly health: { onDelivered(bytes: number): void };
}

/** The parts of a driver that follow the committed log. */
interface Observers {
  readonly commands: PendingCommands;
  readonly admission: AdmissionQueue;
  readonly timeline: FailoverTimeline;
}

/** Every committed entry passes here in log order, right before it is delivered. */
export function observeEntry(
  entry: Entry,
  incarnation: number,
  { id, snapshots, health }: Owner,
  { commands, admission, timeline }: Observers,
): void {
  snapshots.onDelivered(entry.data.length);
  health.onDelivered(entry.data.length);
  commands.onSeen(entry.index);
  if (entry.kind === 'noop') {
    admission.onTermOpened(entry.term);
    commands.onTermOpened(entry.term);
  }
  if (entry.kind !== 'command') return;
  admission.onCommittedTime(commandTimeMs(entry.data));
  if (commandOrigin(entry.data) !== id || commandIncarnation(entry.data) !== incarnation) return;
  commands.onCommitted(commandSequence(entry.data));
  timeline.onOwnCommitted();
}
