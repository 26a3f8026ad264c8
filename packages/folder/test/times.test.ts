import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { titled, whyNoLinux } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { mtimeUsOf, secondsOf } from '../src/local/files.ts';

const missing = whyNoLinux('file times to the microsecond on every usual file system');

it.skipIf(missing)(
  titled('a modification time reads back as it was set, to the microsecond', missing),
  () => {
    const directory = fs.mkdtempSync(join(tmpdir(), 'bellwether-times-'));
    onTestFinished(() => fs.rmSync(directory, { recursive: true }));
    const times = [0, 1e15, 1.8e15, 2.1e15].flatMap((start) =>
      Array.from({ length: 500 }, (_, i) => start + i * 7_919_003),
    );
    const read = times.map((mtimeUs) => {
      fs.utimesSync(directory, 1, secondsOf({ mtimeUs }));
      return mtimeUsOf(fs.statSync(directory));
    });
    expect(read).toEqual(times);
  },
);
