import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { PROGRAMS } from './requirements.ts';

const PROGRAM = join(PROGRAMS, 'crosscheck', 'dist', 'run.js');
const DIFFERENCES = fileURLToPath(
  new URL('../../../../docs/migrating/compatibility.md', import.meta.url),
);

describe('the differences that crosscheck knows of', () => {
  it('are documented, except those of older ZooKeepers', () => {
    const { stdout } = spawnSync(process.execPath, [PROGRAM, '--differences'], {
      encoding: 'utf8',
    });
    const ids = stdout.split('\n').map((line) => line.split(':', 1)[0]!);
    const ours = ids.filter((id) => id !== '' && !id.startsWith('older-'));
    const text = readFileSync(DIFFERENCES, 'utf8');
    expect(ours.length).toBeGreaterThan(0);
    expect(ours.filter((id) => !text.includes(`(\`${id}\`)`))).toEqual([]);
  });
});
