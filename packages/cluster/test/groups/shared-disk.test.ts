import { SharedLog } from '@bellwether/storage';
import { FaultyFileSystem } from '@bellwether/storage/testing';
import { expect, it } from 'vitest';
import { SharedDisk } from '../../src/consensus/groups/shared-disk.ts';
import type { NodeHealth } from '../../src/consensus/groups/shared-parts.ts';
import { RepairLog } from '../../src/shared/repair/repair-log.ts';

const FLUSH_MS = 2_000;
const ignore = (): void => {};

it('flushes with nothing to write do not make a slow disk look fast', () => {
  const jobs: (() => void)[] = [];
  const fileSystem = new FaultyFileSystem({ random: () => 0, schedule: (job) => jobs.push(job) });
  const place = { fileSystem, directory: '/data', clusterId: 'test', nodeId: 1 };
  const shared = new SharedLog({ ...place, onNotCompacted: ignore });
  const health = { nowMs: 0, standings: {} };
  const disk = new SharedDisk(
    shared,
    health as NodeHealth,
    ignore,
    new RepairLog({ onEvent: ignore }),
  );
  const log = shared.open(1);
  const flush = (): void => {
    log.flush(ignore);
    disk.flush();
    health.nowMs += FLUSH_MS;
    while (jobs.length > 0) jobs.shift()?.();
  };
  for (const index of [1, 2]) {
    log.append([{ index, term: 1, kind: 'command', data: new Uint8Array(1) }]);
    flush();
  }
  expect(disk.timer.usualMs).toBe(FLUSH_MS);
  flush();
  flush();
  expect(disk.timer.usualMs).toBe(FLUSH_MS);
});
