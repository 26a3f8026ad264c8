/* Backups, history and recovery of the folder of `bellwether run --data`. */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { statSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { titled } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { bellwether, call, type Supervisor, Supervisors, WAIT, WHY_NO_RUN } from './supervisors.ts';

const PROGRAM = [
  process.execPath,
  fileURLToPath(new URL('programs/file-store.mjs', import.meta.url)),
];

let group: Supervisors;
let outputs = 0;

const at = (...names: string[]): string => join(group.directory, ...names);
const fresh = (): string => at(`output-${(outputs += 1)}`);
const stateOf = ({ name }: Supervisor): string => at('state', name);

/** The text of every file below `directory`, by path. */
function filesIn(directory: string): Record<string, string> {
  const entries = readdirSync(directory, { recursive: true, withFileTypes: true });
  const paths = entries.filter((it) => it.isFile()).map((it) => join(it.parentPath, it.name));
  return Object.fromEntries(paths.map((it) => [relative(directory, it), readFileSync(it, 'utf8')]));
}

async function send(method: string, path: string, text?: string): Promise<string> {
  const { ports } = group.all.find((it) => it.shouldRun)!;
  const body = text === undefined ? undefined : Buffer.from(text);
  const answer = await call(ports.http, `/${path}`, { method }, body);
  return answer.status === 200 ? answer.body : `status ${answer.status}`;
}

async function put(path: string, text: string): Promise<void> {
  expect(await send('PUT', path, text)).toBe('');
}

async function succeeds(...args: string[]): Promise<string> {
  const { code, output } = await group.command(...args);
  expect(code, output).toBe(0);
  return output;
}

const health = async () => (await group.command('health')).output;

/** Runs `backup DIR --data`. */
async function copy(...flags: string[]): Promise<Record<string, string>> {
  const directory = fresh();
  await succeeds('backup', directory, '--data', ...flags);
  return filesIn(directory);
}

async function unpack(file: string): Promise<Record<string, string>> {
  const directory = fresh();
  await succeeds('restore', file, '--data', '--to', directory);
  return filesIn(directory);
}

/** Loses all state and files. `makeState` writes the new state directory of the first replica. */
async function loseAll(makeState: (to: string) => Promise<unknown>) {
  await Promise.all(group.all.map((it) => it.kill()));
  const made = fresh();
  await makeState(made);
  for (const name of ['state', 'files']) rmSync(at(name), { recursive: true });
  mkdirSync(at('state'));
  const [restored, ...empty] = group.all as [Supervisor, ...Supervisor[]];
  renameSync(made, stateOf(restored));
  return { restored, empty };
}

/** Starts the replicas in the manual's order. */
async function startAnew(makeState: (to: string) => Promise<unknown>): Promise<void> {
  const { restored, empty } = await loseAll(makeState);
  restored.start();
  await expect.poll(health, WAIT).toContain('waiting for a cluster');
  for (const it of empty) it.start();
  await Promise.all(group.all.map((it) => it.instance()));
}

describe.skipIf(WHY_NO_RUN)(titled('backups of a folder', WHY_NO_RUN), { timeout: 90_000 }, () => {
  const large = randomBytes(600_000).toString('hex');
  const first = { 'data/notes.txt': 'one', 'data/deep/large': large, 'uploads/a.png': 'picture' };

  beforeAll(async () => {
    group = await Supervisors.create({ program: PROGRAM, flags: ['--lease', '2s'] });
    for (const it of group.all) {
      const folders = ['data', 'uploads'].flatMap((name) => ['--data', at('files', it.name, name)]);
      it.args.push(...folders, '--state-dir', stateOf(it));
      it.args.push('--backup-dir', at('backups'), '--backup-every', '2s');
    }
    await group.start();
    for (const [path, text] of Object.entries(first)) await put(path, text);
  }, 60_000);
  afterAll(() => group.destroy());

  it('gives the present state, from the cluster and from a running replica', async () => {
    const { active } = await group.roles();
    expect(await copy()).toEqual(first);
    expect(await copy('--from', stateOf(active))).toEqual(first);
    expect(await succeeds('health')).toMatch(/^folder +state .*\ndata +healthy/m);
  });

  it('has the folder in a backup file, which inspect describes and restore unpacks', async () => {
    const file = `${fresh()}.backup.gz`;
    expect(await succeeds('backup', file)).toMatch(/^folder +data, /m);
    expect(await succeeds('inspect', file)).toMatch(/^folder +data, /m);
    const to = fresh();
    expect(await succeeds('restore', file, '--data', '--to', to, '--check')).toContain('Nothing');
    expect(existsSync(to)).toBe(false);
    mkdirSync(to);
    expect(await succeeds('restore', file, '--data', '--to', to)).toContain('.bellwether-adopt');
    expect(readdirSync(to)).toEqual(['data', 'uploads']);
    expect(filesIn(to)).toEqual(first);
  });

  it('has the folder in scheduled backups', async () => {
    const newest = (): string => {
      const names = existsSync(at('backups')) ? readdirSync(at('backups')).sort() : [];
      return at('backups', names.findLast((it) => it.endsWith('.backup')) ?? 'none');
    };
    await expect.poll(() => unpack(newest()), WAIT).toEqual(first);
  });

  it('refuses bad input, and leaves no files', async () => {
    const [file, cut, to] = [fresh(), fresh(), fresh()];
    await succeeds('backup', file);
    writeFileSync(cut, readFileSync(file).subarray(0, statSync(file).size - 100));
    const from = ['--from', stateOf(group.all[0]!)];
    const before = readdirSync(group.directory);
    const cases: readonly (readonly [string[], number, RegExp])[] = [
      [['restore', file, '--data'], 2, /--data needs --to DIR/],
      [['restore', file, '--data', '--to', at('files')], 1, /is not empty/],
      [['restore', cut, '--data', '--to', to], 1, /is cut off/],
      [['restore', file, '--data', '--database', '--to', to], 2, /cannot be used with/],
      [['backup', '-', '--data'], 2, /not a stream/],
      [['backup', file, '--data'], 1, /is not a directory/],
      [['backup', to, '--data', '--at', '2d ago', ...from], 1, /is not in the history/],
      [['backup', to, '--data', '--before', '1', ...from], 1, /has no files/],
      [['backup', to, '--data', '--from', at('files')], 1, /not a Bellwether data directory/],
      [['history', '/uploads', '--data', ...from], 2, /--match/],
    ];
    for (const [args, code, message] of cases)
      expect(await group.command(...args)).toEqual({
        code,
        output: expect.stringMatching(message),
      });
    expect(await bellwether(['history', '--data'], { XDG_STATE_HOME: to })).toEqual({
      code: 2,
      output: expect.stringContaining('add --from DIR'),
    });
    expect(readdirSync(group.directory)).toEqual(before);
  });

  it('finds a removal, gets the earlier state, and puts it into service', async () => {
    const { active, standby } = await group.roles();
    const from = ['--from', stateOf(active)];
    const time = new Date().toISOString();
    // A change in the same millisecond would count as made by then.
    await succeeds('history', '--data', ...from);
    await send('DELETE', 'uploads/a.png');
    await put('data/new.txt', 'two');
    expect(await succeeds('history', '--data', ...from)).toMatch(
      /started +\(the program, on \w\)[^]*removed +uploads\/a\.png\n.*changed +data\/new\.txt/,
    );
    expect(await copy('--at', time, ...from)).toEqual(first);

    const listed = await succeeds('history', '--data', '--match', 'REMOVED', ...from);
    const flags = /bellwether backup before (.*)/.exec(listed)![1]!.split(' ');
    const earlier = fresh();
    await succeeds('backup', earlier, ...flags);
    expect(filesIn(earlier)).toEqual(first);

    await standby.stop();
    rmSync(at('files', standby.name), { recursive: true });
    renameSync(earlier, at('files', standby.name));
    for (const name of ['data', 'uploads'])
      writeFileSync(at('files', standby.name, name, '.bellwether-adopt'), '');
    standby.start();
    await expect.poll(() => copy(), WAIT).toEqual(first);
  });

  it('recovers from one of three state directories', async () => {
    await put('data/notes.txt', 'before the disaster');
    const state = stateOf((await group.roles()).active);
    await startAnew(async (to) => {
      expect(await copy('--from', state)).toEqual({
        ...first,
        'data/notes.txt': 'before the disaster',
      });
      expect(await succeeds('inspect', state)).toMatch(/^folder +data/m);
      expect(await succeeds('recover', state, '--to', to, '--yes')).toContain('--state-dir');
    });
    expect(await send('GET', 'data/notes.txt')).toBe('before the disaster');
    expect(await send('GET', 'data/deep/large')).toBe(large);
  });

  it('restores the whole cluster from a backup', async () => {
    const file = fresh();
    await put('data/notes.txt', 'in the backup');
    await succeeds('backup', file);
    await put('data/notes.txt', 'later');
    await startAnew((to) => succeeds('restore', file, '--to', to));
    expect(await send('GET', 'data/notes.txt')).toBe('in the backup');
    await put('data/notes.txt', 'one');
    expect(await copy()).toEqual(first);
  });

  it('forms no cluster of the empty replicas while the restored one is down', async () => {
    const file = fresh();
    await put('data/notes.txt', 'one');
    await succeeds('backup', file);
    const { restored, empty } = await loseAll((to) => succeeds('restore', file, '--to', to));
    for (const it of empty) it.start();
    await expect
      .poll(() => empty.map((it) => it.output).join(), WAIT)
      .toContain('a new cluster needs 3');
    restored.start();
    await Promise.all(group.all.map((it) => it.instance()));
    expect(await send('GET', 'data/notes.txt')).toBe('one');
  });
});
