import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { whyNoSymlinks } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parseAnnouncement, type Announcement } from '../../src/service/formation/announcement.ts';
import { applicationFolders } from '../../src/service/formation/application-folder.ts';
import { LocalApplication } from '../../src/service/formation/local-application.ts';
import { temporaryDirectory } from '../support.ts';

/**
 * Each launch is `SCRIPT [CWD]`.
 *
 * @param layout the folders with a package.json, and symbolic links as `LINK>TARGET`
 */
function areOne(one: string, other: string, layout: string): boolean {
  const root = realpathSync(temporaryDirectory(onTestFinished));
  const create = (path: string): string => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    return join(root, path);
  };
  for (const [path, target] of layout.split(' ').map((item) => item.split('>'))) {
    if (target !== undefined) symlinkSync(create(target), create(path!));
    else if (path) writeFileSync(create(`${path}/package.json`), '{}');
  }
  const [first, second] = [one, other].map((launch) => {
    const [script, cwd = '.'] = launch.split(' ');
    writeFileSync(create(script!), '');
    return applicationFolders({ script: join(root, script!), cwd: join(root, cwd) });
  });
  return first!.some((folder) => second!.includes(folder));
}

describe('the folders of', () => {
  const noLinks = whyNoSymlinks();

  it.for([
    ['a/web/main.js', 'a/worker/main.js a', 'a'],
    ['a/src/main.js a/src', 'a/src/main.js b', 'a b'],
    ['a/node_modules/.bin/next a', 'a/jobs/worker.js', 'a'],
    ['a/.next/standalone/server.js a', 'a/worker.js', 'a a/.next a/.next/standalone'],
    ['a/releases/9/main.js', 'a/current/main.js', 'a/releases/10 a/current>a/releases/10'],
    ['a/source/main.js', 'a/current/main.js', 'a/source a/current>a/source'],
    ['a-1.2.3/main.js', 'a-1.3.0/main.js', ''],
    ['a/20250101120000/main.js', 'a/2025-02-03T04-05/main.js', ''],
  ] as const)('%s and %s are one application', ([one, other, layout], { skip }) => {
    skip(noLinks !== undefined && layout.includes('>'), noLinks);
    expect(areOne(one, other, layout)).toBe(true);
  });

  it.for([
    ['a/main.js', 'b/main.js', ''],
    ['a/main.js', 'b/main.js', '. a b'],
    ['a/main.js a', 'b/main.js b', '.'],
    ['a/releases/1/main.js', 'b/releases/1/main.js', ''],
    ['releases/1/shop/main.js', 'releases/1/blog/main.js', ''],
    ['releases/staging/main.js', 'releases/production/main.js', ''],
    ['tenants/1/main.js', 'tenants/2/main.js', ''],
    ['lib/node_modules/next/cli.js a', 'lib/node_modules/next/cli.js b', 'a b'],
    ['node_modules/.bin/next a', 'node_modules/.bin/next b', '. a b'],
    ['bin/a', 'bin/b', 'bin/a>a/main.js bin/b>b/main.js'],
  ] as const)('%s and %s are two applications', ([one, other, layout], { skip }) => {
    skip(noLinks !== undefined && layout.includes('>'), noLinks);
    expect(areOne(one, other, layout)).toBe(false);
  });
});

describe('a local application', () => {
  const flags = { isRunning: true, isLeaving: false, isClosing: false };
  const base = { ...flags, name: 'app', id: 1, host: '127.0.0.1', port: 7400, appliedIndex: 0 };
  const own: Announcement = { ...base, peers: [], cluster: { id: 'ours', replaces: [] } };

  function judge(peer: Partial<Announcement>) {
    const warnings: string[] = [];
    const onWarning = (text: string): void => void warnings.push(text);
    const options = { name: 'app', dataDir: undefined, isSecured: false, onWarning };
    const isExcluded = new LocalApplication(options).excludes({ ...own, ...peer }, () => own);
    return { isExcluded, warnings };
  }

  it('accepts a release that announces no folder', () => {
    expect(judge({ cluster: undefined })).toEqual({ isExcluded: false, warnings: [] });
  });

  it('keeps hearing a member from another folder, and reports it', () => {
    expect(judge({ application: ['elsewhere'] })).toEqual({
      isExcluded: false,
      warnings: [expect.stringContaining('is in the same cluster')],
    });
  });

  it('is a list in an announcement', () => {
    expect(parseAnnouncement(JSON.stringify({ ...own, application: ['a'] }))).toBeDefined();
    expect(parseAnnouncement(JSON.stringify({ ...own, application: 7 }))).toBeUndefined();
  });
});
