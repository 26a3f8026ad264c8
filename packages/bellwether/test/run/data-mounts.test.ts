/* A single file that is mounted into each replica's folder, in a mount namespace of its own. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { titled, whyNoMounts } from '@bellwether/testbed';
import { describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import { call, type Supervisor, Supervisors, WAIT, WHY_NO_RUN } from './supervisors.ts';

const PROGRAM = fileURLToPath(new URL('programs/file-store.mjs', import.meta.url));
const MOUNT = 'mount --bind -o "$0" "$1" "$2" && shift 2 && exec "$@"';
const SETTINGS = 'of the machine';
const WHY_NOT = WHY_NO_RUN ?? whyNoMounts();

/** `mount.mode` applies from the next start. */
async function withMountedFile(mode: 'ro' | 'rw') {
  const mount = { mode };
  const sourceOf = ({ name }: Supervisor): string => join(group.directory, `settings-${name}`);
  const folderOf = ({ name }: Supervisor): string => join(group.directory, 'files', name, 'data');
  const group: Supervisors = await Supervisors.create({
    program: [process.execPath, PROGRAM],
    flags: ['--lease', '3s'],
    wrap(command, at) {
      const files = [sourceOf(group.all[at]!), join(folderOf(group.all[at]!), 'settings')];
      return ['unshare', '--mount', 'sh', '-c', MOUNT, mount.mode, ...files, ...command];
    },
  });
  onTestFailed(() => group.all.forEach((it) => console.error(it.logTail)));
  onTestFinished(() => group.destroy());
  for (const it of group.all) {
    mkdirSync(folderOf(it), { recursive: true });
    writeFileSync(join(folderOf(it), 'settings'), '');
    writeFileSync(sourceOf(it), SETTINGS);
    it.args.push('--data', folderOf(it));
  }
  return { group, mount };
}

const read = async (via: Supervisor, name: string): Promise<string> =>
  (await call(via.ports.http, `/data/${name}`)).body;

/** Each names the cause without a majority. */
async function expectRefusal(group: Supervisors): Promise<void> {
  for (const it of group.all) {
    it.start();
    await it.process!.waitForEnd();
    expect(it.process!.output).toMatch(/single writable file .* read-only.*--exclude/);
    expect(it.exitCode).toBe(1);
    await it.stop();
  }
}

describe.skipIf(WHY_NOT)(titled('a mounted file', WHY_NOT), { timeout: 120_000 }, () => {
  it('is refused if it is writable, unless it is excluded', async () => {
    const { group } = await withMountedFile('rw');
    await expectRefusal(group);
    for (const it of group.all) it.args.push('--exclude', 'settings');
    const { active } = await (await group.start()).roles();
    expect(await read(active, 'settings')).toBe(SETTINGS);
  });

  it('lets a standby take over if it is read-only, also after a restart of all', async () => {
    const { group, mount } = await withMountedFile('ro');
    let notes = 'ENOENT';
    for (const next of ['first', 'second']) {
      const { active, standby } = await (await group.start()).roles();
      expect(await read(active, 'notes')).toBe(notes);
      for (const it of group.all) await expect.poll(() => it.probe('ready'), WAIT).toBe(200);
      notes = next;
      await call(standby.ports.http, '/data/notes', { method: 'PUT' }, Buffer.from(notes));
      await active.kill();
      expect(await read(standby, 'notes')).toBe(notes);
      expect(await read(standby, 'settings')).toBe(SETTINGS);
      await Promise.all(group.all.map((it) => it.stop()));
    }
    mount.mode = 'rw';
    await expectRefusal(group);
  });
});
