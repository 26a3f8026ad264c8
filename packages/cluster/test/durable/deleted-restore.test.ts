import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { DurableState } from '../../src/library/durable/durable-state.ts';
import { StateDirectory } from '../../src/service/state-directory.ts';
import { snapshotHeader } from '../../src/library/embedding/snapshot-frames.ts';
import { temporaryDirectory } from '../support.ts';

it.each(['restore', 'open'])('a state that is deleted in %s() gets no index', async (step) => {
  const dataDir = join(temporaryDirectory(), 'data');
  const deleteIn = (name: string): void => {
    if (name === step) rmSync(dataDir, { recursive: true });
  };
  const machine = {
    async restore(chunks: AsyncIterable<Uint8Array>, path: string): Promise<void> {
      for await (const chunk of chunks) writeFileSync(join(path, 'state'), chunk);
      deleteIn('restore');
    },
    open(path: string): number {
      deleteIn('open');
      return existsSync(join(path, 'state')) ? 7 : 0;
    },
    commit: vi.fn<(index: number) => void>(),
    flush: () => undefined,
    snapshot: () => [],
    close: () => undefined,
  };
  const directory = new StateDirectory(dataDir, undefined);
  const state = new DurableState(machine, { versionUsed: 1, require: () => undefined }, directory);
  await state.beginRestore();
  await state.restorePiece(snapshotHeader(1));
  await expect(state.endRestore(7)).rejects.toMatchObject({ code: 'filesLost' });
  expect(machine.commit).not.toHaveBeenCalled();
  expect(directory.isIncomplete).toBe(true);
});
