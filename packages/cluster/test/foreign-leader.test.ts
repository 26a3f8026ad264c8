import type { SnapshotMetadata } from '@bellwether/raft';
import { expect, it } from 'vitest';
import { foreignLeader } from '../src/consensus/driver/foreign-leader.ts';
import type { PeerMessage } from '../src/shared/wire/peer-message.ts';

const append = (prevIndex: number) =>
  ({ type: 'AppendEntries', from: 2, prevIndex }) as PeerMessage;
const snapshot = (voters: readonly number[]) =>
  ({ index: 5, membership: { voters } }) as SnapshotMetadata;

it('a node with an import refuses only a leader whose log starts before the import', () => {
  expect(foreignLeader(append(0), snapshot([]))?.message).toContain(
    'node 2 leads a cluster without it',
  );
  expect(foreignLeader(append(5), snapshot([]))).toBeUndefined();
  expect(foreignLeader(append(0), snapshot([1, 2, 3]))).toBeUndefined();
});
