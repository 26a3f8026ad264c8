import type { RaftNode } from '@bellwether/raft';
import type { LogStore } from '@bellwether/storage';
import { expect, it } from 'vitest';
import type { ServicePort } from '../src/driver/service-port.ts';
import { SnapshotTaker } from '../src/driver/snapshot-taker.ts';
import type { Transport } from '../src/transport/transport.ts';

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
