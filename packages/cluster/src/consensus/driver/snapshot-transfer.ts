import type { InstallSnapshot, Membership, SnapshotMetadata } from '@bellwether/raft';
import type { Log, SnapshotReader, StorageError } from '@bellwether/storage';
import { isFileDamage } from '@bellwether/storage';
import type { SnapshotOutcome } from '../../shared/transport/snapshot-stream.ts';
import type { SnapshotSink, SnapshotSource } from '../../shared/transport/transport.ts';
import type { WorkCounts } from '../../shared/work/work-counts.ts';
import type { LocalNode } from './local-node.ts';
import type { SnapshotTaker } from './snapshot-taker.ts';

interface Owner extends LocalNode {
  readonly log: Log;
}

export interface SnapshotSender extends Owner {
  readonly work: Pick<WorkCounts, 'onSnapshotSent'>;
  readonly snapshots: Pick<SnapshotTaker, 'whenSendable' | 'checkpoints'>;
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

/** Fails at once while the newest snapshot is known to be damaged and is being repaired. */
export function sendNewestSnapshot(
  owner: SnapshotSender,
  offer: InstallSnapshot,
  onDone: (outcome: SnapshotOutcome) => void,
): void {
  const { snapshots } = owner;
  snapshots.whenSendable((isSendable) => {
    if (!isSendable) return onDone('failed');
    sendFile(owner, offer, (outcome) => {
      if (outcome === 'installed') snapshots.checkpoints?.onCopyUsed();
      onDone(outcome);
    });
  });
}

function sendFile(
  owner: SnapshotSender,
  offer: InstallSnapshot,
  onDone: (outcome: SnapshotOutcome) => void,
): void {
  const reader = openIntact(owner);
  if (reader === undefined) return onDone('failed');
  const { index, term } = reader.metadata;
  const membership = membershipOf(reader.metadata, owner.core);
  if (membership === undefined) {
    reader.close();
    return onDone('failed');
  }
  owner.work.onSnapshotSent(offer.to);
  const source: SnapshotSource = {
    metadata: reader.metadata,
    readChunk: () => reportingDamage(owner, () => reader.readChunk()),
    close: () => reader.close(),
  };
  const message = { ...offer, snapshot: { index, term, membership } };
  owner.transport.streamSnapshot(message, source, onDone);
}

/**
 * A snapshot may be ahead of the core, so its own list counts. An initial one, from a restore or an
 * import, has none, and gets the members that bootstrapped on it. A node that has joined with a copy
 * of it knows those only from the entry that follows it.
 */
function membershipOf(
  { index, membership }: SnapshotMetadata,
  core: SnapshotSender['core'],
): Membership | undefined {
  if (membership.voters.length > 0) return membership;
  const initial = core.membershipAt(index);
  if (initial.voters.length > 0) return initial;
  return core.commitIndex > index ? core.membershipAt(index + 1) : undefined;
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
 * Receives a snapshot from a peer. The core sees it only once it is durable, and then decides
 * whether it is still needed. A snapshot that is not beyond the local commit index, or comes from
 * an old leader, is refused, and the core reports this node's position at once. Otherwise a leader
 * whose responses were lost would offer the same snapshot forever.
 *
 * A newer snapshot may already be on disk, if its leader was replaced just before it became durable
 * and the core rejected it. That one is used instead: snapshots hold only committed entries, and
 * the log can be restarted only after the newest.
 */
export function receiveSnapshot(
  owner: Owner,
  offer: InstallSnapshot,
  onDone: () => void,
): SnapshotSink | undefined {
  const isNeeded = (): boolean =>
    offer.snapshot.index > owner.core.commitIndex && offer.term >= owner.core.term;
  const onNotNeeded = (): undefined => {
    owner.core.step(offer);
    onDone();
  };
  if (!isNeeded()) return onNotNeeded();
  const writer = owner.log.beginSnapshot(offer.snapshot);
  return {
    write: (chunk) => writer.write(chunk),
    abort: () => writer.abort(),
    commit: (onCommitted) => {
      if (!isNeeded()) {
        writer.abort();
        onNotNeeded();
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
