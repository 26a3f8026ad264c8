/* Commands write into the path that the user names, and never replace it. */
import { execFile } from 'node:child_process';
import { chmodSync, chownSync, lstatSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { renameSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { BUILT_COMMAND, SmallDisk, titled, whyNoNetworks } from '@bellwether/testbed';
import { describe, expect, onTestFinished, test } from 'vitest';
import { AuditFile } from '../../src/zookeeper/audit/audit-file.ts';
import { sampleBackup, startWithAdmin } from '../moving/backup-support.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';

const OTHER_USER = 4321;
const isRoot = process.getuid?.() === 0;
const magicOf = (file: string): string => readFileSync(file, 'latin1').slice(0, 4);

/** A directory with a backup in `sample`. */
function workplace(): (...names: string[]) => string {
  const at = join.bind(undefined, scratchDirectory());
  writeFileSync(at('sample'), sampleBackup(3_000));
  return at;
}

/** As an installer does for a service's user. Returns what has to stay. */
function prepare(path: string, mode: number): object {
  if (isRoot) chownSync(path, OTHER_USER, OTHER_USER);
  chmodSync(path, mode);
  const { uid, gid, mode: whole } = statSync(path);
  return { uid, gid, mode: whole };
}

async function done(...args: readonly string[]): Promise<void> {
  expect(await outcomeOf(...args), args.join(' ')).toMatchObject({ code: 0 });
}

/** Runs a script in which `bellwether` is the built command. */
async function shell(cwd: string, script: string): Promise<string> {
  const prefix = 'set -eo pipefail; bellwether() { "$NODE" "$COMMAND" "$@"; };';
  const env = { ...process.env, NODE: process.execPath, COMMAND: BUILT_COMMAND };
  return (await promisify(execFile)('bash', ['-c', prefix + script], { cwd, env })).stdout;
}

describe.skipIf(process.platform === 'win32')('a data directory', () => {
  test.each(['restore', 'import'])('that was prepared is filled by %s', async (command) => {
    const at = workplace();
    mkdirSync(at('data', 'lost+found'), { recursive: true });
    symlinkSync('data', at('link'));
    const prepared = { ...prepare(at('data'), 0o750), ino: statSync(at('data')).ino };
    await done(command, at('sample'), '--to', at('link'));
    expect(lstatSync(at('link')).isSymbolicLink()).toBe(true);
    expect(statSync(at('data'))).toMatchObject(prepared);
    const files = readdirSync(at('data')).filter((name) => name !== 'lost+found');
    const { uid } = statSync(at('data'));
    expect(files.map((name) => statSync(at('data', name)).uid)).toEqual([uid, uid, uid]);
    await done('inspect', at('data'));
    const again = await outcomeOf(command, at('sample'), '--to', at('link'));
    expect(again.err).toContain('is not empty');
  });

  test.skipIf(whyNoNetworks() !== undefined)(
    titled('may be a mount point (needs root)', whyNoNetworks()),
    async () => {
      const at = workplace();
      mkdirSync(at('volume'));
      const disk = new SmallDisk(at('volume'), 2 ** 22);
      onTestFinished(() => disk.remove());
      disk.fill();
      expect((await outcomeOf('restore', at('sample'), '--to', at('volume'))).code).toBe(1);
      disk.empty();
      expect(readdirSync(at('volume'))).toEqual([]);
      await done('restore', at('sample'), '--to', at('volume'));
      await done('inspect', at('volume'));
    },
  );
});

describe.skipIf(process.platform === 'win32')('a backup', () => {
  test('goes through links, and its file keeps its owner and mode', async () => {
    const [at, { url }] = [workplace(), await startWithAdmin()];
    writeFileSync(at('empty'), '');
    const kept = { sample: prepare(at('sample'), 0o640), empty: prepare(at('empty'), 0o640) };
    for (const name of ['sample', 'empty', 'missing']) {
      symlinkSync(name, at(`${name}.link`));
      await done('backup', at(`${name}.link`), '--admin', url);
      expect(lstatSync(at(`${name}.link`)).isSymbolicLink()).toBe(true);
      expect([magicOf(at(name)), statSync(at(name)).size < 1_000]).toEqual(['ZKSN', true]);
    }
    expect({ sample: statSync(at('sample')), empty: statSync(at('empty')) }).toMatchObject(kept);
    expect(readdirSync(at())).toHaveLength(6);
  });

  test('goes into a named pipe', async () => {
    const [at, { url }] = [workplace(), await startWithAdmin()];
    await shell(at(), 'mkfifo pipe');
    const received = readFile(at('pipe'), 'latin1');
    await done('backup', at('pipe'), '--admin', url);
    expect([(await received).slice(0, 4), statSync(at('pipe')).isFIFO()]).toEqual(['ZKSN', true]);
  });

  test('goes through standard input and output', { timeout: 60_000 }, async () => {
    const [at, { server, url }] = [workplace(), await startWithAdmin()];
    symlinkSync('/dev/stdout', at('out'));
    const report = await shell(
      at(),
      `gzip <sample | bellwether restore - --yes --admin ${url} >/dev/null
       bellwether backup out --admin ${url} >copy
       bellwether restore <(cat copy) --to data >/dev/null
       bellwether backup - --from data | bellwether inspect - --json`,
    );
    const znodes = server.server.coordinator.znodeCount;
    expect([znodes > 3_000, JSON.parse(report)]).toMatchObject([true, { znodes }]);
    expect(lstatSync(at('out')).isSymbolicLink()).toBe(true);
    expect(readdirSync(at()).filter((name) => name.startsWith('before-restore'))).toHaveLength(1);
    const unread = shell(at(), 'bellwether backup - --from data | true');
    await expect(unread).rejects.toThrow('the reader has closed the pipe');
  });

  test('is not read forever from an endless stream', async () => {
    const { err } = await outcomeOf('restore', '/dev/zero', '--to', workplace()('data'));
    expect(err).toContain('/dev/zero: it is empty');
  });
});

describe.skipIf(process.platform === 'win32')('a link stays', () => {
  test('when a certificate is renewed', async () => {
    const at = workplace();
    await done('certificates', '--out', at(), '--client', 'app');
    renameSync(at('client-app.pem'), at('key'));
    const old = readFileSync(at('key'), 'utf8');
    const prepared = prepare(at('key'), 0o640);
    symlinkSync('key', at('client-app.pem'));
    await done('certificates', '--out', at(), '--client', 'app');
    expect(readFileSync(at('key'), 'utf8')).not.toBe(old);
    expect(statSync(at('key'))).toMatchObject(prepared);
  });

  test('when the audit log is rotated', async () => {
    const at = workplace();
    symlinkSync('audit', at('link'));
    const file = new AuditFile({ file: at('link'), fileBytesMax: 5, filesKept: 1 }, expect.fail);
    for (const line of ['first line\n', 'b\n']) file.write(line);
    await file.close();
    expect(lstatSync(at('link')).isSymbolicLink()).toBe(true);
    expect(readFileSync(at('audit'), 'utf8')).toBe('b\n');
  });
});
