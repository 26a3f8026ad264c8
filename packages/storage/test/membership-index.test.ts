import type { Entry, EntryKind } from '@bellwether/raft';
import { expect, it } from 'vitest';
import { LogStore } from '../src/log-store.ts';
import { MemoryFileSystem } from '../src/memory-file-system.ts';

const entries = (first: number, term: number, kinds: readonly EntryKind[]): Entry[] =>
  kinds.map((kind, at) => ({ index: first + at, term, kind, data: new Uint8Array(1) }));

it('knows where its last membership is, after a conflict and a restart too', async () => {
  const fileSystem = new MemoryFileSystem(setImmediate);
  const open = (): LogStore =>
    LogStore.open({ fileSystem, directory: 'log', clusterId: 'c', nodeId: 1 });
  const log = open();
  log.append(entries(1, 1, ['membership', 'command', 'membership', 'command']));
  expect(log.membershipIndexMax?.()).toBe(3);
  log.append(entries(2, 2, ['membership', 'command', 'command']));
  expect(log.membershipIndexMax?.()).toBe(2);
  await new Promise<void>((resolve) => log.flush(() => log.close(resolve)));
  expect(open().membershipIndexMax?.()).toBe(2);
});
