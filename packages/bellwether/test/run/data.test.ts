/* `bellwether run --data` with real supervisors. Each test begins where the one before has ended. */
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  isAlive,
  isFrozen,
  poll,
  SlowDisk,
  SmallDisk,
  titled,
  whyNoMounts,
  whyNoSlowDisks,
} from '@bellwether/testbed';
import {
  afterAll,
  beforeAll,
  beforeEach,
  describe,
  expect,
  it,
  onTestFailed,
  onTestFinished,
} from 'vitest';
import { bellwether, call, type Supervisor, Supervisors, WAIT, WHY_NO_RUN } from './supervisors.ts';

const PROGRAM = [
  process.execPath,
  fileURLToPath(new URL('programs/data-store.mjs', import.meta.url)),
];
const SLOW = { timeout: 120_000 };
const DISK_BYTES = 256 * 2 ** 20;

interface Release {
  readonly schema?: string;
  readonly fails?: boolean;
  readonly host?: string;
}

let group: Supervisors;
let a: Supervisor;
let b: Supervisor;
let c: Supervisor;

const at = (...names: string[]): string => join(group.directory, ...names);
const homeOf = ({ name }: Supervisor): string => at('files', name);
const pathOn = (replica: Supervisor, name = ''): string => join(homeOf(replica), 'data', name);
const read = (path: string): string => fs.readFileSync(path, 'utf8');
const startsOn = ({ name }: Supervisor): number => group.executions(`start ${name}`);
const health = async (): Promise<string> => (await group.command('health')).output;
const dataOf = (replica: Supervisor): readonly string[] => ['--data', pathOn(replica)];

async function createGroup(): Promise<void> {
  group = await Supervisors.create({ program: PROGRAM });
  [a, b, c] = group.all as [Supervisor, Supervisor, Supervisor];
}

/** Sets the flags of its next start. The lease outlasts a freeze of the others. */
function configure(replica: Supervisor, flags = dataOf(replica), release: Release = {}): void {
  const { args, name } = replica;
  if (args.includes('--state-dir')) args.length = args.indexOf('--state-dir');
  args.push('--state-dir', join(homeOf(replica), 'state'), '--lease', '20s', ...flags);
  fs.writeFileSync(at(`release-${name}`), JSON.stringify(release));
}

function place(replica: Supervisor, name: string, text: string): void {
  fs.mkdirSync(dirname(pathOn(replica, name)), { recursive: true });
  fs.writeFileSync(pathOn(replica, name), text);
}

async function restart(replica: Supervisor, flags?: readonly string[], release?: Release) {
  await replica.stop();
  configure(replica, flags, release);
  replica.start();
  await replica.instance();
}

async function untilReady(...replicas: readonly Supervisor[]): Promise<void> {
  for (const it of replicas) await expect.poll(() => it.metric('run_data_ready'), WAIT).toBe(1);
}

async function switchTo(replica: Supervisor): Promise<void> {
  await untilReady(replica);
  const { code, output } = await group.command('switchover', replica.name);
  expect(code, output).toBe(0);
}

async function get(name: string): Promise<string> {
  const { status, body } = await call(a.ports.http, `/data/${name}`);
  return status === 200 ? body : `${status} ${body}`;
}

async function tryToPut(name: string, text: string, via = a): Promise<number> {
  return (await call(via.ports.http, `/data/${name}`, { method: 'PUT' }, Buffer.from(text))).status;
}

async function put(name: string, text: string): Promise<void> {
  expect(await tryToPut(name, text)).toBe(200);
}

beforeEach(() => {
  onTestFailed(() => group.all.forEach((it) => console.error(it.logTail)));
});

describe.skipIf(WHY_NO_RUN)(titled('a replicated folder', WHY_NO_RUN), SLOW, () => {
  const DIFFERENT = /differ: b has 2 files of .*; c has 1 file of [^]*touch \S+\.bellwether-adopt/;

  beforeAll(async () => {
    await createGroup();
    place(b, 'notes', 'of b');
    place(b, 'deep/extra', 'only b has this');
    place(c, 'notes', 'of c');
    fs.mkdirSync(at('backups'));
    for (const it of group.all) {
      configure(it, [...dataOf(it), '--backup-dir', at('backups')]);
      it.start();
    }
  });
  afterAll(() => group.destroy());

  it('refuses a first start with differing folders, and gives the remedy', async () => {
    for (const it of group.all) await it.said(DIFFERENT);
    await expect.poll(health, WAIT).toMatch(DIFFERENT);
    expect(group.all.map(startsOn)).toEqual([0, 0, 0]);
  });

  it('waits for all replicas, although the others have a majority and one folder', async () => {
    await c.stop();
    await expect.poll(health, WAIT).toMatch(/b waits for all 3 replicas before the first start/);
    expect(group.all.map(startsOn)).toEqual([0, 0, 0]);
  });

  it('adopts the folder that the printed command marks, and sets other files aside', async () => {
    c.start();
    const [, command] = await c.process!.waitForOutput(/differ: .*run "(touch [^"]+)"/);
    execFileSync('sh', ['-c', command!]);
    expect(await a.instance()).toMatchObject({ replica: 'c' });
    expect([await get('notes'), await get('deep/extra')]).toEqual(['of c', '404 ENOENT']);

    const [, kept] = await b.process!.waitForOutput(/are kept in (\S+)\. /);
    await untilReady(a, b);
    expect(read(join(kept!, 'data/notes'))).toBe('of b');
    expect(read(join(kept!, 'data/deep/extra'))).toBe('only b has this');
    for (const it of group.all) {
      await expect.poll(() => fs.readdirSync(pathOn(it)), WAIT).toEqual(['notes']);
      await expect.poll(() => read(pathOn(it, 'notes')), WAIT).toBe('of c');
    }
    await expect.poll(health, WAIT).toMatch(/b has set aside .* and 1 more/);
  });

  it('has the adopted folder in its first scheduled backup', async () => {
    const first = await poll('a backup', WAIT.timeout, async () =>
      (await fs.promises.readdir(at('backups'))).sort().find((name) => name.endsWith('.backup')),
    );
    const { code, output } = await group.command(
      'restore',
      at('backups', first),
      '--data',
      '--to',
      at('first'),
    );
    expect(code, output).toBe(0);
    expect(fs.readdirSync(at('first', 'data'))).toContain('notes');
  });

  it('keeps what the program writes on SIGTERM in a switchover', async () => {
    const { pid } = await a.instance();
    await switchTo(a);
    expect(await get('farewell')).toBe(`c ${pid}`);
  });

  it('keeps that too when the replicas are stopped one after the other', async () => {
    const { pid } = await a.instance();
    for (const it of [b, c]) await it.stop();
    for (const it of [b, c]) it.start();
    await a.instance();
    expect(await get('farewell')).toBe(`a ${pid}`);
    expect(a.output).not.toMatch(/programLostLease|could not be replicated/);
    for (const it of group.all) expect(it.output).not.toContain('dataInterrupted');
  });

  it('continues with its unsent changes after an outage, and answers only then', async () => {
    await switchTo(a);
    const instance = await a.instance();
    const socket = connect(a.ports.tcp, '127.0.0.1');
    onTestFinished(() => void socket.destroy());
    let received = '';
    socket.on('data', (chunk) => (received += String(chunk))).write('before');
    await once(socket, 'data');
    try {
      for (const it of [b, c]) it.signal('SIGSTOP');
      await expect.poll(() => isFrozen(b.pid!) && isFrozen(c.pid!), WAIT).toBe(true);
      socket.write('during');
      await a.said(/event=programLostLease/);
      expect([read(pathOn(a, 'tcp')), received]).toEqual(['during', 'stored before']);
    } finally {
      for (const it of [b, c]) it.signal('SIGCONT');
    }
    await expect.poll(() => received, WAIT).toBe('stored beforestored during');
    expect(await a.instance()).toEqual(instance);
    await switchTo(b);
    expect(await get('tcp')).toBe('during');
  });

  it("makes the active replica the leader of the folder's group", async () => {
    for (const replica of [b, a]) {
      await switchTo(replica);
      await expect.poll(() => replica.metric('group_is_leader{group="data"}'), WAIT).toBe(1);
    }
  });

  it('holds the output of a TCP port until a majority has the changes', async () => {
    await untilReady(b, c);
    const socket = connect(a.ports.tcp, '127.0.0.1');
    let received = '';
    socket.on('data', (chunk) => (received += String(chunk))).write('one');
    await once(socket, 'data');
    try {
      for (const it of [b, c]) it.signal('SIGSTOP');
      await expect.poll(() => isFrozen(b.pid!) && isFrozen(c.pid!), WAIT).toBe(true);
      socket.write('two');
      await expect.poll(() => group.executions('answered two'), WAIT).toBe(1);
      // Each of these passes through the event loop that would have forwarded the answer.
      for (let times = 0; times < 20; times++) await a.probe('live');
      expect(received).toBe('stored one');
    } finally {
      for (const it of [b, c]) it.signal('SIGCONT');
    }
    await expect.poll(() => received, WAIT).toBe('stored onestored two');
    socket.destroy();
  });

  it.each([
    ['without --data', (): string[] => [], /has no --data, but the cluster replicates/],
    [
      'with another name for the folder',
      (): string[] => ['--data', `other=${at('other')}`],
      /c lacks the cluster's folder data[^]*--data data=DIR/,
    ],
  ])('does not run the program on a replica %s', async (_, flags, problem) => {
    const starts = startsOn(c);
    await restart(c, flags());
    await expect.poll(health, WAIT).toMatch(problem);
    expect(await group.command('switchover', 'c')).toEqual({
      code: 1,
      output: expect.stringMatching(problem),
    });
    expect(await tryToPut('forwarded', 'by c', c)).toBe(200);
    expect(startsOn(c)).toBe(starts);
  });

  it('drops the migration of a new version that fails, and returns to the old one', async () => {
    await put('schema', 'old');
    await restart(c, [...dataOf(c), '--data-version', '1'], { schema: 'half', fails: true });
    await untilReady(c);
    const starts = startsOn(c);
    expect(await group.command('switchover', 'c')).toMatchObject({ code: 1 });
    expect(startsOn(c)).toBeGreaterThan(starts);
    expect(await get('schema')).toBe('old');
    const { active } = await group.roles();
    expect(active).not.toBe(c);
    expect(await active.metric('run_data_version')).toBe(0);
    await expect.poll(() => fs.readFileSync(pathOn(c, 'schema'), 'utf8'), WAIT).toBe('old');
  });

  it('does not start an older version on newer data', async () => {
    expect(await group.command('backup', at('before.backup'))).toMatchObject({ code: 0 });
    await restart(c, [...dataOf(c), '--data-version', '1'], { schema: 'new' });
    await switchTo(c);
    await put('later', 'in the new schema');
    expect(await get('schema')).toBe('new');

    const starts = [a, b].map(startsOn);
    const tooNew = /a has --data-version 0, but the data has version 1/;
    await expect.poll(health, WAIT).toMatch(tooNew);
    expect(await group.command('switchover', 'a')).toEqual({
      code: 1,
      output: expect.stringMatching(tooNew),
    });

    // The others stay out even when the program runs nowhere.
    c.signal('SIGTERM', 'main');
    await c.said(/event=stopPostponed/);
    // It ignores a signal that follows the first too closely.
    const insist = async (): Promise<true | undefined> => {
      c.signal('SIGTERM', 'main');
      return !c.isRunning || undefined;
    };
    await poll('the end of c', WAIT.timeout, insist, 300);
    await c.restart();
    expect(await get('later')).toBe('in the new schema');
    expect([a, b].map(startsOn)).toEqual(starts);
    await untilReady(c);
  });

  it('goes back to the older version with a backup and the marker', async () => {
    await b.stop();
    const restore = ['restore', at('before.backup'), '--data', '--to', at('old')];
    expect(await group.command(...restore)).toMatchObject({ code: 0 });
    fs.rmSync(pathOn(b), { recursive: true });
    fs.renameSync(at('old', 'data'), pathOn(b));
    place(b, '.bellwether-adopt', '');
    configure(b, dataOf(b), { host: '0.0.0.0' });
    b.start();
    await expect.poll(async () => (await a.instance()).replica, WAIT).toBe('b');
    expect([await get('schema'), await get('later')]).toEqual(['old', '404 ENOENT']);
    await untilReady(a);
    expect(await a.metric('run_data_version')).toBe(0);
  });

  it('warns of a port that the program opens to other machines, and of no other', async () => {
    await b.said(/event=dataBypass/);
    const warnings = group.all.flatMap((it) => it.output.match(/.*dataBypass/g) ?? []);
    const address = `0.0.0.0:${group.programPort + 1}`;
    expect(warnings).toEqual([expect.stringContaining(`listens on ${address}`)]);
    expect(warnings[0]).toContain('make it listen on 127.0.0.1');
  });
});

describe.skipIf(WHY_NO_RUN)(titled('what a former program has left', WHY_NO_RUN), SLOW, () => {
  beforeAll(async () => {
    await createGroup();
    place(a, 'notes', 'from before');
    for (const it of group.all) it.args.push(...dataOf(it));
    await group.start();
  });
  afterAll(() => group.destroy());

  /** Cuts b off between two steps of a change, and lets another replica take over. */
  async function interrupt(removeB: (pid: number) => Promise<void>): Promise<number> {
    await switchTo(b);
    await untilReady(a, c);
    const { pid } = await b.instance();
    const socket = connect(b.ports.tcp, '127.0.0.1').on('error', () => undefined);
    socket.write('begun');
    await once(socket, 'data');
    const starts = (): number => startsOn(a) + startsOn(c);
    const before = starts();
    try {
      for (const it of [a, c]) it.signal('SIGSTOP');
      await expect.poll(() => isFrozen(a.pid!) && isFrozen(c.pid!), WAIT).toBe(true);
      socket.write('completed');
      await expect.poll(() => read(pathOn(b, 'tcp')), WAIT).toBe('completed');
      await removeB(pid);
      // They have not read what waits in their sockets.
      for (const it of [a, c]) await it.kill();
      for (const it of [a, c]) it.start();
      await expect.poll(starts, { timeout: 60_000 }).toBeGreaterThan(before);
    } finally {
      socket.destroy();
      for (const it of group.all) if (it.isRunning) it.signal('SIGCONT', 'main');
    }
    expect(await get('tcp')).toBe('begun');
    const warning = /b was killed, frozen or cut off.*event=dataInterrupted/;
    await expect.poll(() => a.output + c.output, WAIT).toMatch(warning);
    return pid;
  }

  function filesIn(kept: string): Record<string, string> {
    const names = fs.readdirSync(join(kept, 'data'));
    return Object.fromEntries(names.map((it) => [it, read(join(kept, 'data', it))]));
  }

  it('keeps a copy of its unsent changes if another replica takes over first', async () => {
    const pid = await interrupt(async () => {
      await b.said(/the program is frozen/);
      b.signal('SIGSTOP', 'main');
    });
    expect(isAlive(pid)).toBe(false);
    await expect.poll(() => read(pathOn(b, 'tcp')), WAIT).toBe('begun');
    const warning = /tcp.* kept in (\S+)\. .*event=dataSetAside/;
    await expect.poll(() => b.output, WAIT).toMatch(warning);
    expect(filesIn(warning.exec(b.output)![1]!)).toEqual({ tcp: 'completed' });
    await expect.poll(health, WAIT).toMatch(/^healthy/);
  });

  it('keeps the last files of one that has ended if the supervisor is killed in the outage', async () => {
    const stamp = fs.globSync(at('bellwether/*-b/folders.json'))[0]!;
    const pid = await interrupt(async (program) => {
      process.kill(program, 'SIGTERM');
      const isEnded = () => (JSON.parse(read(stamp)) as { untilMs: number }).untilMs < Date.now();
      await expect.poll(isEnded, WAIT).toBe(true);
      await b.kill();
    });
    b.start();
    const [, kept] = await b.process!.waitForOutput(/are kept in (\S+)\. /);
    await untilReady(b);
    expect(filesIn(kept!)).toEqual({ farewell: `b ${pid}`, tcp: 'completed' });
    expect(read(pathOn(b, 'tcp'))).toBe('begun');
  });

  it("deletes PostgreSQL's lock file if its number is another process's", async () => {
    await put('pg/PG_VERSION', '15\n');
    await put('pg/postmaster.pid', `${process.pid}\n/srv/pg\n`);
    await switchTo((await group.roles()).standby);
    expect(await get('pg/postmaster.pid')).toBe('404 ENOENT');
  });

  it('leaves that file to a process that runs in its directory', async () => {
    const { standby } = await group.roles();
    const cwd = pathOn(standby, 'pg');
    await expect.poll(() => fs.existsSync(cwd), WAIT).toBe(true);
    const server = spawn('cat', { cwd });
    onTestFinished(() => void server.kill());
    await put('pg/postmaster.pid', `${server.pid}\n`);
    await switchTo(standby);
    expect(await get('pg/postmaster.pid')).toBe(`${server.pid}\n`);
  });
});

const WHY_NO_DISKS = WHY_NO_RUN ?? whyNoMounts();

describe.skipIf(WHY_NO_DISKS)(titled('a folder on small disks', WHY_NO_DISKS), SLOW, () => {
  const disks = new Map<Supervisor, SmallDisk>();
  const acknowledged = new Map([['notes', 'from before']]);

  async function write(via: Supervisor): Promise<number> {
    const [name, text] = [randomBytes(8).toString('hex'), randomBytes(50_000).toString('hex')];
    const status = await tryToPut(name, text, via);
    if (status === 200) acknowledged.set(name, text);
    return status;
  }

  /** Fills again before each write, because a replica releases a reserve. Returns the statuses. */
  async function fillUntil(replica: Supervisor, isSo: () => Promise<boolean>) {
    const statuses = new Set<number>();
    await poll('the effect of a full disk', WAIT.timeout, async () => {
      disks.get(replica)!.fill();
      statuses.add(await write(a));
      return (await isSo()) || undefined;
    });
    return statuses;
  }

  async function expectAllOn(replica: Supervisor): Promise<void> {
    await expect.poll(health, WAIT).toMatch(/^healthy/);
    await switchTo(replica);
    for (const [name, text] of acknowledged) expect((await get(name)) === text, name).toBe(true);
    expect(await write(replica)).toBe(200);
  }

  beforeAll(async () => {
    await createGroup();
    for (const it of group.all) {
      fs.mkdirSync(homeOf(it), { recursive: true });
      disks.set(it, new SmallDisk(homeOf(it), DISK_BYTES));
      configure(it);
    }
    place(b, 'notes', 'from before');
  });
  afterAll(() => group.destroy(() => disks.forEach((it) => it.remove())));

  it('starts on the only folder with files, which the empty ones copy', async () => {
    await group.start();
    expect(group.all.map(startsOn)).toEqual([0, 1, 0]);
    expect(await get('notes')).toBe('from before');
    await untilReady(a, c);
    for (const it of [a, c])
      await expect.poll(() => fs.readdirSync(pathOn(it)), WAIT).toEqual(['notes']);
  });

  it("keeps serving while a standby's disk is full, which catches up afterwards", async () => {
    const isReported = async (): Promise<boolean> =>
      (await c.metric('run_data_ready')) === 0 &&
      (await health()).includes('replica c has a full disk');
    expect(await fillUntil(c, isReported)).toEqual(new Set([200]));
    expect(await write(a)).toBe(200);
    const move = async (): Promise<string> => {
      const successor = (await a.instance()).replica === 'a' ? b : a;
      await switchTo(successor);
      return successor.name;
    };
    await fillUntil(c, () => move().then(() => /state\/log-.*ENOSPC/.test(c.logTail)));
    // It knows of no further move, so it passes commands on to the others.
    const onlyC = { ...group.environment, BELLWETHER_DISCOVERY: `127.0.0.1:${c.ports.cluster}` };
    for (let moves = 0; moves < 2; moves++) {
      const expected = `has been running on ${await move()}`;
      await expect
        .poll(async () => (await bellwether(['health'], onlyC)).output, WAIT)
        .toContain(expected);
    }
    disks.get(c)!.empty();
    await expectAllOn(c);
  });

  it("loses nothing when the active replica's disk is full, and continues afterwards", async () => {
    await untilReady(a, b);
    await fillUntil(c, async () => (await a.instance()).replica !== 'c');
    expect(await write(a)).toBe(200);
    disks.get(c)!.empty();
    await expectAllOn(c);
  });
});

const WHY_NO_HANG = WHY_NO_RUN ?? whyNoSlowDisks();

it.skipIf(WHY_NO_HANG)(
  titled('moves a program whose folder hangs while the state directory works', WHY_NO_HANG),
  SLOW,
  async () => {
    await createGroup();
    const disk = new SlowDisk(group.directory, 0);
    onTestFinished(() => {
      disk.resume();
      return group.destroy(() => disk.remove());
    });
    fs.mkdirSync(at('files'));
    fs.symlinkSync(disk.directory, homeOf(b));
    place(b, 'notes', 'from before');
    for (const it of group.all) it.args.push(...dataOf(it));
    await group.start();
    await untilReady(a, c);

    disk.hang();
    // A write would leave the program unkillable, with the port that all three share.
    await b.said(/this replica pauses/);
    await expect.poll(() => startsOn(a) + startsOn(c), { timeout: 60_000 }).toBeGreaterThan(0);
    await put('notes', 'from after');

    disk.resume();
    await b.said(/this replica pauses[^]*programElsewhere/);
    await switchTo(b);
    expect(await get('notes')).toBe('from after');
  },
);
