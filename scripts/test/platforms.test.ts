/* `npm test` passes in a clone as Git for Windows makes it, and says what it skips there. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { titled } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findSuites } from '../suites.ts';

const ROOT = join(import.meta.dirname, '..', '..');

const isClone =
  spawnSync('git', ['ls-files', '--error-unmatch', 'package.json'], { cwd: ROOT }).status === 0;
const noClone = isClone ? undefined : 'this is not a Git clone';

it.skipIf(!isClone)(titled('core.autocrlf changes no file of a checkout', noClone), () => {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-checkout-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const gitDir = execFileSync('git', ['rev-parse', '--absolute-git-dir'], { cwd: ROOT });
  const flags = ['-c', 'core.autocrlf=true', '-c', 'core.symlinks=false'];
  const place = ['--git-dir', String(gitDir).trim(), '--work-tree', directory];
  // `ls-files` reads the files in its working directory, whatever the work tree.
  const options = { cwd: directory, encoding: 'utf8', maxBuffer: 2 ** 26 } as const;
  const git = (...args: string[]): string =>
    execFileSync('git', [...flags, ...place, ...args], options);
  git('checkout-index', '--all');
  // Each line begins with the line endings in the index and in the checkout: `i/lf w/crlf`.
  const files = git('ls-files', '--eol').trim().split('\n');
  expect(files.filter((line) => /^i\/lf\s+w\/lf\s/.test(line))).not.toEqual([]);
  expect(files.filter((line) => /^i\/lf\s+w\/(?!lf\s)/.test(line)).slice(0, 5)).toEqual([]);
});

it.skipIf(!isClone)(titled('the repository has no symbolic links', noClone), () => {
  const options = { cwd: ROOT, encoding: 'utf8', maxBuffer: 2 ** 26 } as const;
  // Without core.symlinks, each becomes a file that contains the path of its target.
  const links = execFileSync('git', ['ls-files', '--stage'], options).match(/^120000 .*/gm);
  expect(links).toBeNull();
});

// Helm reads no file outside a chart.
it.for(['alerts.yaml', 'grafana-dashboard.json'])('the chart has a copy of %s', (name) => {
  const paths = [`deploy/monitoring/${name}`, `deploy/helm/bellwether/files/${name}`];
  const [original, copy] = paths.map((path) => readFileSync(join(ROOT, path), 'utf8'));
  expect(copy === original, `run: cp ${paths.join(' ')}`).toBe(true);
});

describe('a quick test', () => {
  const sources = findSuites(ROOT)
    .get('quick')!
    .filter((file) => file !== 'scripts/test/platforms.test.ts')
    .map((file) => ({ file, text: readFileSync(join(ROOT, file), 'utf8') }));
  const filesWhere = (isWrong: (text: string) => boolean): string[] =>
    sources.filter(({ text }) => isWrong(text)).map(({ file }) => file);

  it.for([
    ['a shell', /[([]'(ba)?sh',|\bexecSync\(|shell: true/, /whyNo(Shell|Linux)\(/],
    ['symbolic links', /\bsymlink(Sync)?\(/, /whyNoSymlinks\(/],
    ['file modes', /\bchmod(Sync)?\(|\bumask\(|\.mode &/, /whyNoFileModes\(/],
    [
      'POSIX signals',
      /'SIG(STOP|CONT|HUP|USR[12])'|kill\('SIG(TERM|INT)'/,
      /whyNo(Posix|Shell|Linux)\(/,
    ],
    ['/proc', /Sync\(['`]\/proc\//, /whyNoLinux\(/],
  ] as const)("that uses %s has testbed's requirement for it", ([, use, requirement]) => {
    expect(filesWhere((text) => use.test(text) && !requirement.test(text))).toEqual([]);
  });

  it('says why a platform skips it', () => {
    const silent = /\.(skip|run)If\((process\.platform|whyNo\w+\(\)[^)]*\)\(\s*['"`])/;
    expect(filesWhere((text) => silent.test(text))).toEqual([]);
  });
});
