import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { blockOf } from './blocks.ts';

it('the rollback step of docs/operating/upgrade.md restores the legacy names, also in groups', () => {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-rollback-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const data = join(directory, 'data');
  mkdirSync(join(data, 'groups', '1'), { recursive: true });
  const names = ['groups/1/snapshot-2.state', 'log-1.seg', 'log-elsewhere', 'snapshot-7.state'];
  for (const name of names) writeFileSync(join(data, name), '');
  execFileSync('sh', ['-ec', blockOf('docs/operating/upgrade.md', 'find data')], {
    cwd: directory,
  });
  expect(readdirSync(data, { recursive: true, encoding: 'utf8' }).sort()).toEqual([
    'groups',
    'groups/1',
    'groups/1/snapshot-2.snap',
    'log-1.seg',
    'log-elsewhere.snap',
    'snapshot-7.snap',
  ]);
});
