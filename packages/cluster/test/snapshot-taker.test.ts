import type { RaftNode } from '@bellwether/raft';
import type { LogStore } from '@bellwether/storage';
import { expect, it, vi } from 'vitest';
import type { ServicePort } from '../src/consensus/driver/service-port.ts';
import { SnapshotTaker } from '../src/consensus/driver/snapshot-taker.ts';
import { DEFAULT_RETENTION } from '../src/shared/retention.ts';
import type { Transport } from '../src/shared/transport/transport.ts';

it('a snapshot is not requested during a restore, but immediately after it', () => {
  const asked: string[] = [];
  const service: ServicePort = {
    deliver: () => undefined,
    post: ({ type }) => void asked.push(type),
  };
  const restorer = { isRestoring: true };
  const work = { onSnapshotBegin: () => undefined, onSnapshotEnd: () => undefined };
  const taker = new SnapshotTaker(
    { core: {} as RaftNode, log: {} as LogStore, transport: {} as Transport, restorer, work },
    { snapshotAfterBytes: 100, entriesKept: 10, segmentBytes: 1000 },
    service,
    (error) => {
      throw error;
    },
  );
  taker.onDelivered(150);
  // The service had applied it before; the restore has begun since.
  taker.onProgress();
  expect(asked).toEqual([]);
  restorer.isRestoring = false;
  taker.onProgress();
  expect(asked).toEqual(['beginSnapshot']);
});

it.each([
  [100, 20_000],
  [512 * 1024, 1024],
])('of entries with %d bytes, a snapshot leaves %d in the log', (entryBytes, kept) => {
  const index = 30_000;
  const metadata = {
    index,
    term: 1,
    membership: { voters: [1], votersOutgoing: [], learners: [] },
  };
  const truncatePrefix = vi.fn<(index: number) => void>();
  const log = {
    logBytes: index * entryBytes,
    upkeep: {},
    firstIndex: () => 1,
    lastIndex: () => index,
    term: () => 1,
    snapshot: () => ({ ...metadata, index: 0 }),
    beginSnapshot: () => ({
      metadata,
      write: () => undefined,
      commit: (done: () => void) => done(),
    }),
    truncatePrefix,
  };
  const taker = new SnapshotTaker(
    {
      core: { membershipAt: () => metadata.membership } as unknown as RaftNode,
      log: log as unknown as LogStore,
      transport: {} as Transport,
      restorer: { isRestoring: false },
      work: { onSnapshotBegin: () => undefined, onSnapshotEnd: () => undefined },
    },
    DEFAULT_RETENTION,
    { deliver: () => undefined, post: () => undefined },
    (error) => {
      throw error;
    },
  );
  taker.begin();
  taker.onBegan(1, index, 0);
  taker.onChunk(undefined);
  expect(truncatePrefix).toHaveBeenCalledExactlyOnceWith(index - kept);
});

it('a snapshot is written only when its last entry has been flushed', () => {
  const membership = { voters: [1], votersOutgoing: [], learners: [] };
  const beginSnapshot = vi.fn<() => object>(() => ({ write: () => undefined }));
  const snapshot = () => ({ index: 0, term: 0, membership });
  const log = {
    persistedIndex: 5,
    upkeep: {},
    firstIndex: () => 1,
    term: () => 1,
    snapshot,
    beginSnapshot,
  };
  const taker = new SnapshotTaker(
    {
      core: { membershipAt: () => membership } as unknown as RaftNode,
      log: log as unknown as LogStore,
      transport: {} as Transport,
      restorer: { isRestoring: false },
      work: { onSnapshotBegin: () => undefined, onSnapshotEnd: () => undefined },
    },
    DEFAULT_RETENTION,
    { deliver: () => undefined, post: () => undefined },
    (error) => {
      throw error;
    },
  );
  taker.begin();
  taker.onBegan(1, 7, 0);
  const begun = [6, 7, 8].map((index) => {
    log.persistedIndex = index;
    taker.onPersisted();
    return beginSnapshot.mock.calls.length;
  });
  expect(begun).toEqual([0, 1, 1]);
});
