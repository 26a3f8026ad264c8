/* The directory of the backups is a FUSE mount that nothing serves, so every call on it hangs. */
import { execFileSync } from 'node:child_process';
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Coordinator } from '@bellwether/coordination';
import {
  BUILT_COMMAND,
  findFreePortBlock,
  ServerProcess,
  SlowDisk,
  SmallDisk,
  titled,
  whyNoSlowDisks,
} from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { saveAbandonedState } from '../../src/app/embedded/abandoned-state.ts';
import { call, Supervisors } from '../run/supervisors.ts';
import { scratchDirectory } from '../support/scratch.ts';

const WHY_NOT = whyNoSlowDisks();
const FILE_STORE = fileURLToPath(new URL('../run/programs/file-store.mjs', import.meta.url));
const SQLITE = new URL('../../dist/sqlite.js', import.meta.url).href;
const LIBRARY = new URL('../../dist/index.js', import.meta.url).href;

/** Closing the device fails the calls that wait, so that no process is left behind. */
function hungDirectory(): string {
  const mount = mkdtempSync(join(tmpdir(), 'bellwether-hung-'));
  const fuse = openSync('/dev/fuse', 'r+');
  const options = 'fd=3,rootmode=40000,user_id=0,group_id=0';
  const args = ['--internal-only', '-t', 'fuse', '-o', options, 'hung', mount];
  execFileSync('mount', args, { stdio: ['ignore', 'ignore', 'pipe', fuse] });
  onTestFinished(() => {
    closeSync(fuse);
    execFileSync('umount', ['--lazy', '--no-canonicalize', mount]);
    rmdirSync(mount);
  });
  return join(mount, 'backups');
}

function start(...args: readonly string[]): ServerProcess {
  // One blocked call would leave the pool no thread.
  const running = new ServerProcess([process.execPath, ...args], { UV_THREADPOOL_SIZE: '1' });
  onTestFinished(() => void running.child.kill('SIGKILL'));
  return running;
}

describe.skipIf(WHY_NOT)(titled('a backup directory that hangs', WHY_NOT), () => {
  it(
    'fails only the backups of an application, which still exits',
    { timeout: 120_000 },
    async () => {
      const [backups, port] = [hungDirectory(), await findFreePortBlock(2)];
      const directory = scratchDirectory();
      const options = {
        name: 'shop',
        discovery: `127.0.0.1:${port}`,
        port,
        dataDir: join(directory, 'data'),
        backups: { directory: backups, everyMs: 1_000 },
      };
      const program = join(directory, 'program.mjs');
      writeFileSync(
        program,
        `import { stat } from 'node:fs/promises';
       import { joinCluster } from ${JSON.stringify(LIBRARY)};
       const app = await joinCluster(${JSON.stringify(options)});
       let failure;
       app.backup('${backups}/by-hand').catch((error) => (failure = error));
       for (let count = 0; failure === undefined; count++) {
         await Promise.all([app.map('counts').set('count', count), stat('.')]);
         await new Promise((resolve) => setTimeout(resolve, 100));
       }
       console.log(failure.code, failure.message);
       await app.close();`,
      );
      const app = start(program);
      await app.waitForEnd();
      expect(app.output).toMatch(/BACKUP_FAILED .*by-hand has not responded/);
      expect(app.exitCode).toBe(0);
    },
  );

  it('fails only the backups of a server, which still stops', { timeout: 120_000 }, async () => {
    const [backups, port] = [hungDirectory(), await findFreePortBlock(1)];
    const directory = scratchDirectory();
    const settings = `dataDir=${directory}/data
      clientPort=${port}
      clientPortAddress=127.0.0.1
      admin.enableServer=false
      bellwether.backups.directory=${backups}
      bellwether.backups.everyMs=1000`;
    writeFileSync(join(directory, 'zoo.cfg'), settings.replaceAll(/^ +/gm, ''));
    const server = start(BUILT_COMMAND, 'serve', join(directory, 'zoo.cfg'));
    const write = async (): Promise<number | null> => {
      const client = start(BUILT_COMMAND, 'create', '/a', '--server', `127.0.0.1:${port}`);
      await client.waitForEnd();
      return client.exitCode;
    };
    await expect.poll(() => existsSync(join(directory, 'data')), { timeout: 30_000 }).toBe(true);
    // An empty cluster takes no backup while it looks for a predecessor's.
    await expect.poll(write, { timeout: 30_000 }).toBe(0);
    await expect
      .poll(() => server.output, { timeout: 90_000 })
      .toMatch(/scheduled backup failed.*has not responded/);
    await server.end('SIGTERM');
    expect(server.exitCode).toBe(0);
  });

  it(
    'fails only the backups of supervisors, which start, serve and stop',
    { timeout: 240_000 },
    async () => {
      const backups = hungDirectory();
      const environment = { UV_THREADPOOL_SIZE: '1' };
      const group = await Supervisors.create({
        program: [process.execPath, FILE_STORE],
        environment,
      });
      onTestFinished(() => group.destroy());
      for (const { name, args } of group.all) {
        const data = join(group.directory, 'files', name, 'data');
        mkdirSync(data, { recursive: true });
        args.push('--data', data, '--backup-dir', backups, '--backup-every', '1s');
      }
      const { instance } = await (await group.start()).roles();
      const output = () => group.all.map((it) => it.process!.output).join('\n');
      const writeThroughEach = async (): Promise<void> => {
        for (const it of group.all) {
          const bytes = Buffer.from(`${performance.now()}`);
          const { status } = await call(it.ports.http, '/data/file', { method: 'PUT' }, bytes);
          expect(status, output()).toBe(200);
          expect(await it.instance(), output()).toEqual(instance);
        }
      };
      while (!/scheduled backup failed.*has not responded/.test(output())) await writeThroughEach();
      await writeThroughEach();
      for (const { process: running } of group.all) {
        await running!.end('SIGTERM');
        expect(running!.exitCode, running!.output).toBe(0);
      }
    },
  );

  it(
    'fails only the backups that a program requests, if it hangs in their writes',
    { timeout: 150_000 },
    async () => {
      const [directory, port] = [scratchDirectory(), await findFreePortBlock(2)];
      // A frozen file system answers every call that changes nothing.
      const disk = new SlowDisk(tmpdir(), 0);
      onTestFinished(() => disk.remove());
      const options = {
        name: 'shop',
        discovery: `127.0.0.1:${port}`,
        port,
        dataDir: join(directory, 'data'),
      };
      const program = join(directory, 'program.mjs');
      writeFileSync(
        program,
        `import { stat } from 'node:fs/promises';
       import { once } from 'node:events';
       import { joinCluster } from ${JSON.stringify(LIBRARY)};
       import { openDatabase } from ${JSON.stringify(SQLITE)};
       const app = await joinCluster(${JSON.stringify(options)});
       const db = await openDatabase({ app, name: 'orders' });
       await db.exec('CREATE TABLE counts (count)');
       const backUp = () =>
         Promise.allSettled([app.backup('${disk.directory}/app'), db.backup('${disk.directory}/db')]);
       console.log('saved:', (await backUp()).map((it) => it.reason ?? it.status).join());
       await once(process.stdin, 'data');
       process.stdin.destroy();
       let results;
       backUp().then((it) => (results = it));
       while (results === undefined) {
         await Promise.all([db.exec('INSERT INTO counts VALUES (1)'), stat('.')]);
         await new Promise((resolve) => setTimeout(resolve, 100));
       }
       for (const { reason } of results) console.log(reason.code, reason.message);
       await app.close();`,
      );
      const app = start(program);
      await app.waitForOutput(/saved:/);
      expect(app.output).toContain('saved: fulfilled,fulfilled');
      disk.hang();
      app.child.stdin!.write('\n');
      await app.waitForEnd();
      expect(app.output).toMatch(/BACKUP_FAILED .*app has not responded/);
      expect(app.output).toMatch(/BACKUP_FAILED .*db has not responded/);
      expect(app.exitCode).toBe(0);
    },
  );

  it(
    'fails only a restore, an import, and a backup that is compacted there',
    { timeout: 150_000 },
    async () => {
      const [hung, directory, port] = [
        hungDirectory(),
        scratchDirectory(),
        await findFreePortBlock(6),
      ];
      // It can be looked at, and never opens.
      const pipe = join(directory, 'pipe');
      execFileSync('mkfifo', [pipe]);
      const tight = join(directory, 'tight');
      mkdirSync(tight);
      const [small, disk] = [new SmallDisk(tight, 12 * 2 ** 20), new SlowDisk(tmpdir(), 500)];
      onTestFinished(() => [small, disk].forEach((it) => it.remove()));
      const options = {
        name: 'shop',
        discovery: `127.0.0.1:${port}`,
        port,
        dataDir: join(directory, 'data'),
      };
      const alone = {
        id: 1,
        peers: [{ id: 1, host: '127.0.0.1', port: port + 2 }],
        dataDir: tight,
        retention: { segmentBytes: 65_536 },
      };
      const program = join(directory, 'program.mjs');
      writeFileSync(
        program,
        `import { stat } from 'node:fs/promises';
       import { joinCluster } from ${JSON.stringify(LIBRARY)};
       import { openDatabase } from ${JSON.stringify(SQLITE)};
       const app = await joinCluster(${JSON.stringify(options)});
       const db = await openDatabase(${JSON.stringify(alone)});
       await db.exec('CREATE TABLE notes (body)');
       await db.exec("INSERT INTO notes SELECT printf('%.2000000c', 'x')");
       let results;
       Promise.allSettled([
         app.restore('${pipe}', { keepGroups: true }),
         openDatabase({ app, name: 'orders', importFrom: '${hung}/orders' }),
         db.backup('${disk.directory}/db'),
       ]).then((it) => (results = it));
       while (results === undefined) {
         await Promise.all([db.exec('INSERT INTO notes VALUES (1)'), app.map('a').set('b', 1), stat('.')]);
         await new Promise((resolve) => setTimeout(resolve, 1000));
       }
       for (const { reason } of results) console.log(reason.code, reason.message);
       await Promise.all([app.close(), db.close()]);`,
      );
      const app = start(program);
      await expect
        .poll(() => `${readdirSync(disk.directory).join()} ${app.output}`, { timeout: 45_000 })
        .toContain('scratch-compact');
      disk.hang();
      await app.waitForEnd();
      expect(app.output).toMatch(/BACKUP_FAILED .*pipe has not responded/);
      expect(app.output).toMatch(/BAD_OPTIONS .*orders has not responded/);
      expect(app.output).toMatch(/BACKUP_FAILED .*db has not responded/);
      expect(app.exitCode).toBe(0);
    },
  );

  it('does not keep an abandoned state from the next place', { timeout: 90_000 }, async () => {
    const disk = new SlowDisk(tmpdir(), 0);
    onTestFinished(() => disk.remove());
    disk.hang();
    const file = await saveAbandonedState(new Coordinator(), disk.directory);
    onTestFinished(() => rmSync(dirname(file), { recursive: true }));
    expect(dirname(dirname(file))).toBe(tmpdir());
    expect(existsSync(file)).toBe(true);
  });
});
