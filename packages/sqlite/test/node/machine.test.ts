import fs, { copyFileSync, existsSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { closeSync, fstatSync, openSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { whyNoFileModes } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { scratchPathOf } from '../../src/files/journals.ts';
import { UPKEEP_LIMITS } from '../../src/files/limits.ts';
import { extractImport } from '../../src/import/install.ts';
import { FILE_LIMITS } from '../../src/limits.ts';
import { databaseCodec, type DatabaseCommand } from '../../src/machine/commands.ts';
import { DATABASE_FILE, DatabaseMachine } from '../../src/machine/database-machine.ts';
import { scriptCommand, statementCommand } from '../../src/sql/commands.ts';
import { openConnection } from '../../src/sql/connection.ts';
import { execFile, fill, NOTES, PATIENT, queryFile, temporaryDirectory } from './support.ts';

const MIB = 2 ** 20;
const DAMAGED = { code: 'STATE_DAMAGED' };

/** Drives a machine as a node does. */
async function openMachine(directory = temporaryDirectory()) {
  const machine = new DatabaseMachine({});
  onTestFinished(() => machine.close());
  let index = await machine.open(directory);
  const apply = (command: DatabaseCommand, origin = 1) => {
    const decoded = databaseCodec.decode(databaseCodec.encode(command));
    index += 1;
    return machine.apply(decoded, { index, term: 1, origin, timeMs: 0 });
  };
  const commit = () => machine.commit(index);
  const write = (sql: string) => {
    const outcome = apply(scriptCommand(sql));
    const check = (): void => expect(outcome).toMatchObject({ ok: true });
    const committed = commit();
    if (committed === undefined) check();
    return committed?.then(check);
  };
  const value = (sql: string) =>
    machine.query(({ reader }) => reader.execute(sql, []).rows[0]![0]) as number;
  const file = join(directory, DATABASE_FILE);
  return { machine, directory, file, openedAt: index, apply, commit, write, value };
}

/** What a kill of the process would leave. */
function copyFiles(from: string): string {
  const to = temporaryDirectory();
  for (const name of readdirSync(from)) copyFileSync(join(from, name), join(to, name));
  return to;
}

async function restored(chunks: AsyncIterable<Uint8Array>) {
  const directory = temporaryDirectory();
  await new DatabaseMachine({}).restore(chunks, directory);
  return openMachine(directory);
}

/** Pins the state as a node does, by requesting the first chunk. */
function beginSnapshot(machine: DatabaseMachine): AsyncIterable<Uint8Array> {
  const chunks = machine.snapshot();
  const first = chunks.next();
  first.catch(() => undefined);
  return (async function* () {
    yield (await first).value as Uint8Array;
    yield* chunks;
  })();
}

const COUNT = 'SELECT count(*) FROM notes';
const rewrite = (round: number): string =>
  `UPDATE notes SET body = printf('${round} %.1000c', '${round % 10}')`;

describe('the files of a database', () => {
  it('lets only their owner read them', async ({ skip }) => {
    const missing = whyNoFileModes();
    skip(missing !== undefined, missing);
    const { directory, write } = await openMachine();
    await write(NOTES);
    expect(readdirSync(directory)).toContain(DATABASE_FILE);
    for (const name of readdirSync(directory)) {
      expect(statSync(join(directory, name)).mode & 0o777).toBe(0o600);
    }
  });

  it('keeps commits with their index, and neither shows nor keeps anything else', async () => {
    const { machine, directory, apply, write, value, openedAt } = await openMachine();
    await write(`${NOTES}; ${fill('notes', 3)}`);
    apply(statementCommand({ sql: 'DELETE FROM notes' }));
    expect([openedAt, value(COUNT)]).toEqual([0, 3]);
    await machine.close();
    const again = await openMachine(directory);
    expect([again.openedAt, again.value(COUNT)]).toEqual([1, 3]);
  });

  it('finds a prefix with its index wherever a power cut ends the WAL', async () => {
    const { machine, directory, file, write } = await openMachine();
    await write(NOTES);
    for (let row = 0; row < 5; row += 1) await write(fill('notes', 1));
    await machine.flush();
    const flushedBytes = statSync(`${file}-wal`).size;
    for (let row = 0; row < 10; row += 1) await write(fill('notes', 1));
    const indexes = new Set<number>();
    for (let bytes = flushedBytes; bytes < statSync(`${file}-wal`).size; bytes += 20_011) {
      const copy = copyFiles(directory);
      truncateSync(join(copy, `${DATABASE_FILE}-wal`), bytes);
      const { openedAt, value } = await openMachine(copy);
      expect(value(COUNT)).toBe(openedAt - 1);
      indexes.add(openedAt);
    }
    expect(Math.min(...indexes)).toBe(6);
    expect(indexes.size).toBeGreaterThan(3);
  });

  it('bounds the WAL under continuous writes, also after another reader has held it', async () => {
    const { machine, file, write } = await openMachine();
    await write(`${NOTES}; ${fill('notes', 2000)}`);
    const frames = (): number => machine.state!.store.files.position().frames;
    const operator = openConnection(file, { readOnly: true });
    operator.exec(`BEGIN; ${COUNT}`);
    let round = 0;
    const writeMore = async (): Promise<void> => {
      await write(rewrite((round += 1)));
      await new Promise(setImmediate);
    };
    while (statSync(`${file}-wal`).size < FILE_LIMITS.walKeptBytes + MIB) await writeMore();
    operator.close();
    while (frames() > 1000) await writeMore();
    // On a slow disk, it has grown by more than one restart frees.
    const excessBytes = statSync(`${file}-wal`).size - FILE_LIMITS.walKeptBytes;
    for (let freedBytes = 0; freedBytes < excessBytes; await new Promise(setImmediate)) {
      const before = frames();
      await write(fill('notes', 1));
      if (frames() < before) freedBytes += FILE_LIMITS.walFreedBytes;
    }
    expect(statSync(`${file}-wal`).size).toBeLessThanOrEqual(FILE_LIMITS.walKeptBytes);
    expect(queryFile(file, 'PRAGMA integrity_check')).toEqual([['ok']]);
  });

  it('shrinks a large WAL in steps', async () => {
    const { walKeptBytes, walFreedBytes, checkpointAfterBytes } = FILE_LIMITS;
    const { file, write } = await openMachine();
    const steps = [3, 2, 1, 0].map((left) => walKeptBytes + left * walFreedBytes);
    await write(NOTES);
    truncateSync(`${file}-wal`, steps[0]);
    await write(fill('notes', Math.ceil(checkpointAfterBytes / 1000)));
    const sizes = new Set<number>();
    while (!sizes.add(statSync(`${file}-wal`).size).has(walKeptBytes)) {
      await write(fill('notes', 1));
      await new Promise(setImmediate);
    }
    expect([...sizes]).toEqual(steps);
    expect(queryFile(file, 'PRAGMA integrity_check')).toEqual([['ok']]);
  });

  it('opens after a crash without waiting for large files to be freed', async () => {
    const { directory, write } = await openMachine();
    await write(`${NOTES}; ${fill('notes', 3)}`);
    const crashed = copyFiles(directory);
    const file = join(crashed, DATABASE_FILE);
    const scratch = scratchPathOf(file, 'backup');
    const watched = openSync(scratch, 'w');
    onTestFinished(() => closeSync(watched));
    truncateSync(scratch, UPKEEP_LIMITS.freedAtOnceBytesMax + 1);
    truncateSync(`${file}-wal`, 2 * FILE_LIMITS.walKeptBytes);
    const again = await openMachine(crashed);
    await again.write(fill('notes', 1));
    expect([again.openedAt, again.value(COUNT), existsSync(scratch)]).toEqual([1, 4, false]);
    expect(statSync(`${file}-wal`).size).toBe(2 * FILE_LIMITS.walKeptBytes);
    await expect.poll(() => fstatSync(watched).size, PATIENT).toBe(0);
  });

  it('flushes the WAL while a snapshot lets it grow, and stops if that fails', async () => {
    const { machine, write } = await openMachine();
    await write(NOTES);
    const { store } = machine.state!;
    await store.beginSnapshot();
    const datasync = vi.spyOn(fs, 'fdatasync');
    onTestFinished(() => datasync.mockRestore());
    datasync.mockImplementationOnce((_fd, done) => done(new Error('EIO')));
    await write(fill('notes', Math.ceil(FILE_LIMITS.checkpointAfterBytes / 1000)));
    await vi.waitFor(() => expect(() => store.checkHealth()).toThrow('EIO'), PATIENT);
  });

  it('snapshots the exact state of its commit at every stage of a checkpoint', async () => {
    const { machine, write } = await openMachine();
    await write(`${NOTES}; ${fill('notes', 2000)}`);
    const stages = new Set<string>();
    // The checkpoint has its own thread, so one may pass a stage between two writes.
    const wanted = ['growing', 'copying', 'paused'];
    for (let round = 2; !wanted.every((it) => stages.has(it)); round += 1) {
      const paused = write(rewrite(round));
      const { frames, backfilled } = machine.state!.store.files.position();
      const isDue = frames * 4096 >= FILE_LIMITS.checkpointAfterBytes;
      const stage = paused ? 'paused' : backfilled > 0 ? 'copied' : isDue ? 'copying' : 'growing';
      await (stages.has(stage) ? (paused ?? new Promise((next) => setImmediate(next))) : undefined);
      if (stages.has(stage)) continue;
      stages.add(stage);
      const [chunks, pinnedRound] = [beginSnapshot(machine), round];
      await paused;
      await write(rewrite((round += 1)));
      const { openedAt, value } = await restored(chunks);
      expect(openedAt).toBe(pinnedRound);
      expect(value(`${COUNT} WHERE body LIKE '${pinnedRound} %'`)).toBe(2000);
    }
  });

  it('keeps several snapshots apart while another program checkpoints', async () => {
    const { machine, file, write } = await openMachine();
    await write(`${NOTES}; ${fill('notes', 600)}`);
    execFile(file, 'PRAGMA wal_checkpoint(TRUNCATE)');
    const snapshots = [beginSnapshot(machine)];
    for (const sql of [fill('notes', 600), 'DELETE FROM notes WHERE id % 2']) {
      await write(sql);
      snapshots.push(beginSnapshot(machine));
    }
    await write('DELETE FROM notes');
    const counts = [];
    for (const chunks of snapshots) {
      execFile(file, 'PRAGMA wal_checkpoint(PASSIVE)');
      const copy = await restored(chunks);
      expect(queryFile(copy.file, 'PRAGMA integrity_check')).toEqual([['ok']]);
      counts.push([copy.value(COUNT), copy.value('SELECT max(id) FROM notes')]);
    }
    expect(counts.flat()).toEqual([600, 600, 1200, 1200, 600, 1200]);
  });

  it('fails a snapshot that is open when it closes', async () => {
    const { machine, write } = await openMachine();
    await write(`${NOTES}; ${fill('notes', 2000)}`);
    const chunks = beginSnapshot(machine);
    await machine.close();
    await expect(restored(chunks)).rejects.toThrow('the database was closed');
  });

  it('abandons a snapshot that lets the WAL outgrow the database and the limit', async () => {
    const { pinnedWalBytesMax } = FILE_LIMITS;
    Object.assign(FILE_LIMITS, { pinnedWalBytesMax: MIB });
    onTestFinished(() => void Object.assign(FILE_LIMITS, { pinnedWalBytesMax }));
    const { machine, write } = await openMachine();
    await write(`${NOTES}; ${fill('notes', 500)}`);
    const chunks = beginSnapshot(machine);
    await write(fill('notes', 1000));
    await expect(restored(chunks)).rejects.toThrow('the WAL grew to');
  });

  it.each<[string, (file: string) => void]>([
    ['garbage', (file) => writeFileSync(file, 'not a database'.repeat(1000))],
    ['truncated', (file) => truncateSync(file, 8192)],
    ["another program's", (file) => (rmSync(file), execFile(file, NOTES))],
  ])('reports a file that is %s at open', async (_, damage) => {
    const { machine, directory, file, write } = await openMachine();
    await write(`${NOTES}; ${fill('notes', 100)}`);
    await machine.close();
    damage(file);
    await expect(openMachine(directory)).rejects.toMatchObject(DAMAGED);
  });

  it.each<[string, (file: string) => void]>([
    ['deleted', (file) => rmSync(file)],
    ['without its WAL', (file) => rmSync(`${file}-wal`)],
    ['overwritten', (file) => writeFileSync(file, 'not a database'.repeat(1000))],
    ['replaced', (file) => (copyFileSync(file, `${file}.new`), renameSync(`${file}.new`, file))],
  ])('neither flushes nor checks an open file that is %s', async (_, damage) => {
    const { machine, file, apply, write } = await openMachine();
    await write(NOTES);
    damage(file);
    await expect(machine.flush()).rejects.toMatchObject(DAMAGED);
    expect(() => apply({ kind: 'check', cursor: '' })).toThrow(expect.objectContaining(DAMAGED));
  });
});

describe('the steps of an import', () => {
  function stage(machine: Awaited<ReturnType<typeof openMachine>>, attempt: number) {
    const source = join(temporaryDirectory(), 'source.db');
    execFile(source, `${NOTES}; ${fill('notes', 7)}`);
    const bytes = readFileSync(source);
    machine.apply({ kind: 'import', step: 'chunk', attempt, at: 0, bytes });
    machine.apply({ kind: 'import', step: 'finish', attempt, at: bytes.length });
  }

  it('lets one attempt run, and another replace it only if it has not moved', async () => {
    const node = await openMachine();
    const begin = (stalledAt: number) => node.apply({ kind: 'import', step: 'begin', stalledAt });
    const junk = (at: number) =>
      node.apply({ kind: 'import', step: 'chunk', attempt: 1, at, bytes: new Uint8Array(99_999) });
    const outcomes = [begin(0), begin(0), junk(0), junk(5), begin(1), begin(3), junk(99_999)];
    const values = outcomes.map((outcome) => outcome.ok && outcome.value);
    expect(values).toEqual([1, undefined, 1, undefined, undefined, 6, undefined]);
    expect(node.apply(scriptCommand(NOTES))).toMatchObject({ error: { code: 'COMMAND_REJECTED' } });
    stage(node, 6);
    expect(node.machine.needsCommit).toBe(true);
    await node.commit();
    expect(node.value(COUNT)).toBe(7);
    expect(begin(10)).toEqual({ ok: true, value: undefined });
  });

  it('completes an installation that a crash has interrupted at any point', async () => {
    const node = await openMachine();
    node.apply({ kind: 'announce', names: ['transfer'], forget: [] }, 2);
    node.apply({ kind: 'import', step: 'begin', stalledAt: 0 });
    stage(node, 2);
    const state = node.machine.state!;
    const crashes = [copyFiles(node.directory), copyFiles(node.directory)];
    writeFileSync(join(crashes[1]!, `${DATABASE_FILE}.importing`), 'half');
    await extractImport(state, state.control.import!);
    crashes.push(copyFiles(node.directory), copyFiles(node.directory));
    rmSync(join(crashes[3]!, `${DATABASE_FILE}-wal`));
    for (const directory of crashes) {
      const { machine, file, openedAt, value } = await openMachine(directory);
      expect([openedAt, value(COUNT)]).toEqual([4, 7]);
      expect(machine.state!.control.announcements).toEqual({ 2: ['transfer'] });
      expect(existsSync(`${file}.imported`) || existsSync(`${file}.importing`)).toBe(false);
    }
  });
});
