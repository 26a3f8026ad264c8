import { expect, it } from 'vitest';
import { DiskWatch } from '../../src/node/log/disk-watch.ts';
import { createLogger } from '../../src/common/log/logger.ts';

it('logs each disk usage threshold once, and again after space was freed', async () => {
  const lines: string[] = [];
  const sink = { write: (line: string) => lines.push(line), nowMs: () => 0 };
  let percent = 0;
  const watch = new DiskWatch(createLogger({ level: 'info', format: 'text' }, 'serve', sink), () =>
    Promise.resolve({ freeBytes: percent * 1024 ** 2, totalBytes: 100 * 1024 ** 2 }),
  );
  for (percent of [50, 9, 8, 4, 6, 4, 0.5, 60, 9]) await watch.look('/data');
  expect(
    lines.map((line) => / has less than (\S+) left freeMiB=(\d+) /.exec(line)?.slice(1)),
  ).toEqual([
    ['10%', '9'],
    ['5%', '4'],
    ['1%', '0'],
    ['10%', '9'],
  ]);
  expect(lines[0]).toContain('WARN  serve: the disk of /data has less than 10% left');
});
