import { execFile, spawnSync } from 'node:child_process';
import { mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { provideTemporaryFiles } from '../../src/files/temporary-files.ts';
import { execFile as execSql, queryFile, temporaryDirectory } from './support.ts';

const PROGRAM = fileURLToPath(new URL('large-statements.mjs', import.meta.url));
const NAMESPACE = ['--map-root-user', '--mount'];
const canMount = spawnSync('unshare', [...NAMESPACE, 'mount', '--rbind', '/', '/']).status === 0;

/** Leaves only $VOLUME and the file $BACKUP writable, in a private mount namespace. */
const READ_ONLY = `
  mount --bind "$VOLUME" "$VOLUME"
  mount --bind "$BACKUP" "$BACKUP"
  for path in / /tmp /var/tmp /usr/tmp "$HOME" "$TMPDIR" .; do
    if [ -w "$path" ]; then mount -o remount,bind,ro "$(findmnt -fno TARGET -T "$path")"; fi
    test ! -w "$path"
  done`;

describe("SQLite's temporary files", { timeout: 120_000 }, () => {
  it.for([
    ['read-only', ''],
    ['small', 'mount -t tmpfs -o size=4m small "$TMPDIR"'],
  ] as const)("are in dataDir if the system's directory is %s", async ([, mount], test) => {
    test.skip(!canMount, 'needs Linux, and a mount namespace from `unshare`');
    const root = temporaryDirectory();
    const places = { VOLUME: `${root}/volume`, BACKUP: `${root}/backup`, TMPDIR: `${root}/tmp` };
    mkdirSync(places.VOLUME);
    mkdirSync(places.TMPDIR);
    writeFileSync(places.BACKUP, '');
    const command = [process.execPath, PROGRAM, places.VOLUME, places.BACKUP];
    const { stdout } = await promisify(execFile)(
      'unshare',
      [...NAMESPACE, 'sh', '-ec', `${READ_ONLY}\n${mount}\nexec "$@"`, 'sh', ...command],
      { env: { ...process.env, ...places, SQLITE_TMPDIR: undefined } },
    );
    expect(JSON.parse(stdout)).toEqual({
      directory: expect.stringContaining(`${places.VOLUME}/it's data/`) as string,
      rows: [1000, 1000, 1000],
    });
  });

  it("stay in the system's directory if that is on the same disk", (test) => {
    const data = temporaryDirectory();
    const system = statSync(process.env['TMPDIR'] ?? '/var/tmp', { throwIfNoEntry: false });
    test.skip(system?.dev !== statSync(data).dev, '/var/tmp is on another disk');
    execSql(':memory:', "PRAGMA temp_store_directory = ''");
    test.onTestFinished(provideTemporaryFiles(join(data, 'default')));
    expect(queryFile(':memory:', 'PRAGMA temp_store_directory')).toEqual([]);
  });

  it('stay in the directory that the program has chosen', (test) => {
    const [chosen, data] = [temporaryDirectory(), temporaryDirectory()];
    const set = (path: string) => execSql(':memory:', `PRAGMA temp_store_directory = '${path}'`);
    test.onTestFinished(() => set(''));
    set(chosen);
    test.onTestFinished(provideTemporaryFiles(join(data, 'default')));
    expect(queryFile(':memory:', 'PRAGMA temp_store_directory')).toEqual([[chosen]]);
  });
});
