import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { checkLinks } from '../links.ts';

test('broken references are found, with their line', () => {
  const root = mkdtempSync(join(tmpdir(), 'bellwether-links-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  mkdirSync(join(root, 'docs'));
  writeFileSync(
    join(root, 'README.md'),
    '# Top\n\n[a](docs/a.md#the-way-of-a-write) [b](docs) [c](doc)\n',
  );
  const page = [
    '# The way of `a write`!',
    '[up](../README.md#top) [here](#the-way-of-a-write) [out](https://example.org/x)',
    '```\n[in code](nowhere.md)\n```',
    '[gone](gone.md) [moved](#moved) `packages/raft/src/a.ts`',
    '`commit.ts` `handlers/vote.ts` `vote.ts`',
  ];
  mkdirSync(join(root, 'src', 'handlers'), { recursive: true });
  writeFileSync(join(root, 'src', 'handlers', 'vote.ts'), '');
  writeFileSync(join(root, 'docs', 'a.md'), page.join('\n'));
  expect(checkLinks(root)).toEqual([
    'README.md:3: doc: no such file',
    'docs/a.md:6: gone.md: no such file',
    'docs/a.md:6: #moved: there is no such heading',
    'docs/a.md:6: packages/raft/src/a.ts: no such file',
    'docs/a.md:7: commit.ts: no such file',
  ]);
});
