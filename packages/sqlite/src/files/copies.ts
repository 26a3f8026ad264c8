/* What leaves a replica: a copy for a peer is verified, and one for a backup is compacted. */
import { randomUUID } from 'node:crypto';
import { createReadStream, statSync } from 'node:fs';
import { realTime } from '@bellwether/basics';
import { isClusterError } from '@bellwether/cluster';
import { ARCHIVE_LIMITS, withSteps, writeNewFile } from '@bellwether/cluster/internal';
import { removeDatabase, removeGradually, scratchPathOf } from './journals.ts';
import { FILE_LIMITS } from '../limits.ts';
import type { Snapshot } from './snapshot.ts';
import { type ThreadConnection, withThread } from './sql-thread.ts';
import type { Store } from './store.ts';
import { isOutOfSpace, purge, warnNotPurged } from './standalone.ts';
import { checkStructure } from './integrity.ts';

/** Receives damage that only a verification has found. It throws to fail the copy. */
export type OnDamage = (error: Error) => void;

export type Copy = (
  store: Store,
  snapshot: Snapshot,
  onDamage: OnDamage,
) => AsyncIterable<Uint8Array>;

/** The node sends a copy only once it is complete, so the verification can run beside it. */
export const verifiedCopy: Copy = async function* (store, snapshot, onDamage) {
  // Lost files cannot be opened. They are being written back as they are.
  if (store.files.lostPath !== undefined) return yield* snapshot.chunks();
  let hasFailed = false;
  const verified = store.verifier.verify().catch((error: unknown) => {
    if (!isClusterError(error, 'STATE_DAMAGED')) throw error;
    onDamage(error);
  });
  verified.catch(() => (hasFailed = true));
  for await (const chunk of snapshot.chunks()) {
    if (hasFailed) break;
    yield chunk;
  }
  await verified;
};

/** The reader of a backup gives up if the first chunk takes too long. */
const COMPACTING_MS_MAX = 0.8 * ARCHIVE_LIMITS.chunkMsMax;
const COMPACTING = { what: 'compacting', afterwards: 'nothingHappens' } as const;

export const compactCopy: Copy = async function* (store, snapshot, onDamage) {
  const file = scratchPathOf(store.files.path, randomUUID());
  const deadlineMs = realTime.nowMs() + COMPACTING_MS_MAX;
  const compact = async (connection: ThreadConnection): Promise<void> => {
    await connection.exec('PRAGMA journal_mode = DELETE');
    await checkStructure(connection);
    await purge(connection, file);
  };
  try {
    try {
      // Filling the disk would stop the replica's log.
      store.checkRoomFor(snapshot.bytes + 2 * store.space().usedBytes);
      await writeNewFile(file, snapshot.chunks());
      const timeoutMs = Math.ceil(deadlineMs - realTime.nowMs());
      await withSteps(COMPACTING, { timeoutMs }, (signal) =>
        withThread(file, 'write', compact, signal),
      );
    } catch (error) {
      if (isClusterError(error, 'STATE_DAMAGED')) onDamage(error);
      else if (!isOutOfSpace(error) && !isClusterError(error, 'TIMED_OUT')) throw error;
      warnNotPurged(error);
      await removeDatabase(file);
      return yield* snapshot.chunks();
    }
    store.endSnapshot(snapshot);
    const { size } = statSync(file);
    const chunks = createReadStream(file, { highWaterMark: FILE_LIMITS.chunkBytesMax });
    yield* chunks;
    // Opening the database again, as an import does, shrinks its scratch files.
    if (chunks.bytesRead < size) throw new Error(`${file} was removed while it was read`);
    await removeGradually(file);
  } finally {
    await removeDatabase(file);
  }
};
