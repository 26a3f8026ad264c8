import type { InstallSnapshot } from '@bellwether/raft';
import type { Log, SnapshotReader, StorageError } from '@bellwether/storage';
import { isFileDamage } from '@bellwether/storage';
import type { SnapshotOutcome } from '../transport/snapshot-stream.ts';
import type { SnapshotSink, SnapshotSource } from '../transport/transport.ts';
import type { WorkCounts } from '../work/work-counts.ts';
import type { LocalNode } from './local-node.ts';

interface Owner extends LocalNode {
  readonly log: Log;
}

export interface SnapshotSender extends Owner {
  readonly work: Pick<WorkCounts, 'onSnapshotSent'>;
  readonly repairs: { onDamage(error: StorageError): void };
}

/** Sends the newest snapshot to a follower whose next entry is no longer in the log. */
export function streamSnapshot(
  owner: SnapshotSender,
  offer: InstallSnapshot,
  onDone: () => void,
): void {
  sendNewestSnapshot(owner, offer, (outcome) => {
    owner.core.reportSnapshot(offer.to, outcome);
    onDone();
  });
}

/** Fails at once while that snapshot is known to be damaged: its repair is under way. */
export function sendNewestSnapshot(
  owner: SnapshotSender,
  offer: InstallSnapshot,
  onDone: (outcome: SnapshotOutcome) => void,
): void {
  const reader = openIntact(owner);
  if (reader === undefined) return onDone('failed');
  owner.work.onSnapshotSent(offer.to);
  // An initial snapshot has no members. Any other may be ahead of the core, so its own list counts.
  const { index, term, membership: stored } = reader.metadata;
  const membership = stored.voters.length > 0 ? stored : owner.core.membershipAt(index);
  const source: SnapshotSource = {
    metadata: reader.metadata,
    readChunk: () => reportingDamage(owner, () => reader.readChunk()),
    close: () => reader.close(),
  };
  const message = { ...offer, snapshot: { index, term, membership } };
  owner.transport.streamSnapshot(message, source, onDone);
}

function openIntact(owner: SnapshotSender): SnapshotReader | undefined {
  if (owner.log.upkeep.damage?.isOfSnapshot === true) return undefined;
  try {
    return reportingDamage(owner, () => owner.log.openSnapshot());
  } catch (error) {
    if (owner.log.upkeep.damage === undefined) throw error;
    return undefined;
  }
}

function reportingDamage<Result>({ repairs }: SnapshotSender, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (isFileDamage(error)) repairs.onDamage(error);
    throw error;
  }
}

/**
 * Takes a snapshot that a peer streams. The core hears of it only once it is durable here, and
 * decides then whether it is still news. One that is not beyond what is committed here, or that
 * comes from a leader of the past, is refused, and the core says at once how far this node is: a leader
 * that does not know, because the answers were lost, would offer the same for ever.
 *
 * A newer one may be here already, if its leader was replaced just before it was durable and the core
 * turned it down. It is as good as this one, since only what is committed gets into snapshots, and it
 * is the one that the log can be restarted behind.
 */
export function receiveSnapshot(
  owner: Owner,
  offer: InstallSnapshot,
  onDone: () => void,
): SnapshotSink | undefined {
  const isNews = (): boolean =>
    offer.snapshot.index > owner.core.commitIndex && offer.term >= owner.core.term;
  const onNoNews = (): undefined => {
    owner.core.step(offer);
    onDone();
  };
  if (!isNews()) return onNoNews();
  const writer = owner.log.beginSnapshot(offer.snapshot);
  return {
    write: (chunk) => writer.write(chunk),
    abort: () => writer.abort(),
    commit: (onCommitted) => {
      if (!isNews()) {
        writer.abort();
        onNoNews();
        return onCommitted(new Error('the snapshot is no longer needed'));
      }
      writer.commit((error) => {
        onCommitted(error);
        if (error !== undefined) return;
        owner.core.step({ ...offer, snapshot: owner.log.snapshot() });
        onDone();
      });
    },
  };
}
