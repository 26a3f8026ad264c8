/* The rules of `bellwether run --data` that need no process: who may run, and which flags fit. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { FolderStatus } from '@bellwether/folder';
import { titled, whyNoPosix, whyNoSymlinks } from '@bellwether/testbed';
import { Command } from 'commander';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type DataFlags, dataOptions, dataSettingsOf } from '../../src/cli/run/data-flags.ts';
import { type Circumstances, obstacleOf, type Peer } from '../../src/run/data/fitness.ts';

const ADOPTED: FolderStatus = {
  unadopted: [],
  chosen: [],
  edited: [],
  missing: [],
  version: 0,
  files: 0,
  bytes: 0,
  isReady: true,
  isActive: false,
  sentBytes: 0,
  problem: undefined,
};
const FIRST = { unadopted: ['data'] };

const offering = (name: string, files = 0, fingerprint?: string, folder = 'data'): Peer => ({
  name,
  data: { offer: { folders: [folder], files, bytes: files * 100, fingerprint } },
});
const marked = (name: string): Peer => ({ name, data: { isChosen: true } });
const [A, B, C] = [offering('a'), offering('b'), offering('c')];

/** The verdict on the first of `peers`, as `name: what; advice`. */
function verdict(
  status: Partial<FolderStatus>,
  [own, ...others]: readonly [Peer, ...Peer[]] = [A, B, C],
  rest: Partial<Circumstances> = {},
): string | undefined {
  const paths = new Map([['data', '/srv/data']]);
  const usual = { own, others, expected: 3, voters: 3, version: 0, paths };
  const found = obstacleOf({ ...usual, status: { ...ADOPTED, ...status }, ...rest });
  return found && `${found.name}: ${found.what}; ${found.advice}`;
}

describe('obstacleOf, at the first start', () => {
  it('lets any replica start if all folders are empty', () => {
    expect(verdict(FIRST)).toBeUndefined();
  });

  it('waits for a missing replica, even with files of its own', () => {
    expect(verdict(FIRST, [offering('a', 1), B])).toMatch(
      /^dataWaiting: waits for all 3 replicas.*"touch \/srv\/data\/\.bellwether-adopt"/,
    );
  });

  it.each([
    ['runs without --data', { name: 'c' }],
    ['has not listed its folder', { name: 'c', data: {} }],
    ['has another folder', offering('c', 0, undefined, 'other')],
  ])('waits for a replica that %s', (_, peer) => {
    expect(verdict(FIRST, [A, B, peer])).toMatch(/^dataWaiting: .* holds on c; .*the same --data/);
  });

  it('lets only a replica with files start', () => {
    expect(verdict(FIRST, [offering('a', 1), B, C])).toBeUndefined();
    expect(verdict(FIRST, [A, offering('b', 1), C])).toMatch(/^dataWaiting: .*the folder of b;/);
  });

  it('compares several folders with files, and accepts equal ones', () => {
    const [own, other] = [offering('a', 1, 'x'), offering('b', 1, 'x')];
    expect(verdict(FIRST, [own, offering('b', 1), C])).toMatch(/^dataWaiting: .*are compared/);
    expect(verdict(FIRST, [offering('a', 1), offering('b', 1), C])).toMatch(/are compared/);
    expect(verdict(FIRST, [own, other, C])).toBeUndefined();
    expect(verdict(FIRST, [C, other, own])).toMatch(/the folder of a, b;/);
  });

  it('refuses differing folders everywhere, with a command for the shell', () => {
    const [one, other] = [offering('b', 2, 'x'), offering('c', 1, 'y')];
    const refusal = /^dataDiffers: .*b has 2 files of .*; c has 1 file of .*set aside$/;
    expect(verdict(FIRST, [A, other, one])).toMatch(refusal);
    expect(verdict(FIRST, [one, other, A])).toMatch(refusal);
    expect(verdict(FIRST, [one, other, A], { paths: new Map([['data', '/my data']]) })).toContain(
      `"touch '/my data/.bellwether-adopt'"`,
    );
  });

  it('lets the marker decide, also while a replica is missing', () => {
    const chosen = { ...FIRST, chosen: ['data'] };
    expect(verdict(chosen, [marked('a'), offering('b', 1)], { voters: 2 })).toBeUndefined();
    expect(verdict(FIRST, [offering('a', 1), marked('b'), C])).toMatch(/the folder of b;/);
    expect(verdict(chosen, [marked('a'), marked('b'), C])).toMatch(/^dataDiffers: .*so has b;/);
  });

  it('adopts nothing while too few replicas vote on the folders', () => {
    const waits = /^dataWaiting: waits for the others to copy it/;
    expect(verdict(FIRST, [A, B, C], { voters: 2 })).toMatch(waits);
    expect(verdict({ ...FIRST, chosen: ['data'] }, [marked('a')], { voters: 1 })).toMatch(waits);
    expect(verdict(FIRST, [A, B], { expected: 2, voters: 2 })).toBeUndefined();
    expect(verdict(FIRST, [A], { expected: 1, voters: 1 })).toBeUndefined();
  });
});

describe('obstacleOf, later', () => {
  it('needs only its own copy', () => {
    expect(verdict({}, [A], { voters: 1 })).toBeUndefined();
    expect(verdict({ isReady: false })).toMatch(/^dataCopying/);
    expect(verdict({ isReady: false, problem: 'ENOSPC' })).toMatch(/^dataFailed: .*ENOSPC/);
  });

  it('asks which data counts after an edit to a stopped replica', () => {
    expect(verdict({ edited: ['data'] })).toMatch(
      /^dataEdited: .*touch .*\.bellwether-adopt.*empty/,
    );
  });

  it('names the flags for missing folders, even with the marker', () => {
    expect(verdict({ missing: ['db', 'my files'], chosen: ['data'] })).toMatch(
      /^dataFolderMissing: .*--data db=DIR --data 'my files=DIR'$/,
    );
  });

  it('keeps an older version from newer data, unless its folder is marked', () => {
    const older = { version: 1 };
    expect(verdict({ version: 2 }, undefined, older)).toMatch(/^dataTooNew: .* 1, .* 2;/);
    expect(verdict({ version: 2, chosen: ['data'] }, undefined, older)).toBeUndefined();
    for (const version of [0, 1]) expect(verdict({ version }, undefined, older)).toBeUndefined();
  });
});

const WHY_NOT = whyNoPosix('single root directory') ?? whyNoSymlinks();

describe.skipIf(WHY_NOT)(titled('the flags for folders', WHY_NOT), () => {
  let base: string;

  beforeAll(() => {
    base = mkdtempSync(join(tmpdir(), 'bellwether-data-flags-'));
    mkdirSync(join(base, 'data'));
    symlinkSync('data', join(base, 'link'));
    writeFileSync(join(base, 'app.db'), '');
  });
  afterAll(() => rmSync(base, { recursive: true }));

  function settingsOf(line: string) {
    const command = new Command().exitOverride().configureOutput({ writeErr: () => undefined });
    for (const option of dataOptions()) command.addOption(option);
    command.parse(line.split(' ').filter(Boolean), { from: 'user' });
    return dataSettingsOf(command.opts<DataFlags>(), base);
  }

  it('names folders, and takes a path in one as an exclusion', () => {
    expect(settingsOf('')).toEqual({ data: undefined });
    const line = '--data ./data/ --data up=a/data --exclude ./data/logs --exclude *.log';
    expect(settingsOf(`${line} --data-version 2`).data).toMatchObject({
      folders: [
        { name: 'data', path: join(base, 'data') },
        { name: 'up', path: join(base, 'a/data') },
      ],
      exclude: ['/logs', '*.log'],
      excludeOutside: [join(realpathSync(base), 'data/logs'), '*.log'],
      version: 2,
    });
  });

  it.each([
    ['--exclude *.log', /need --data$/],
    ['--sqlite-wal', /need --data$/],
    ['--data-version 0', /need --data$/],
    ['--backup-dir backups', /need --data$/],
    ['--history-gib 0', /need --data$/],
    ['--data data --backup-every 1h', /need --backup-dir$/],
    ['--data data --backup-keep 3', /need --backup-dir$/],
    ['--data data --backup-dir backups', /--backup-dir needs a cluster/],
    ['--data /', /name a folder of the program/],
    ['--data ..=data', /name a folder of the program/],
    ['--data app.db', /is a file: name its folder/],
    ['--data data --data data/uploads', /uploads is already a part of .*data$/],
    ['--data data --data link', /is already a part of/],
    ['--data data --data link/uploads', /uploads is already a part of .*data$/],
    ['--data a/data --data b/data', /two folders are called data: .*--data other=/],
    ['--data data --exclude **', /Name some files/],
    ['--data data --exclude !keep', /Only \*, \*\* and \? are special/],
    ['--data data --exclude *.{log,tmp}', /its own flag/],
    ['--data data --exclude ../logs', /are special/],
    ['--data data --data-version 1.5', /--data-version .* is invalid/],
    ['--data data --data-version=-1', /--data-version .* is invalid/],
  ])('refuses %s', (line, message) => {
    expect(() => settingsOf(line)).toThrow(message);
  });
});
