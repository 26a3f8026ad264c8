import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import {
  findFreePortBlock,
  isAlive,
  nodeProcesses,
  ServerProcess,
  signalNode,
  signalProcess,
  titled,
} from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  BELLWETHER,
  bellwether,
  call,
  type Instance,
  type Options,
  SECRET,
  SERVER,
  Supervisors,
  WAIT,
  WHY_NO_RUN,
} from './supervisors.ts';

async function alone(options: Options = {}) {
  const group = await Supervisors.create({ ...options, count: 1 });
  onTestFinished(() => group.destroy());
  return { group, one: group.all[0]! };
}

async function running(options?: Options) {
  const { group, one } = await alone(options);
  await group.start();
  return { group, one, instance: await one.instance() };
}

async function failing(options: Options, prepare?: (group: Supervisors) => void) {
  const { group, one } = await alone(options);
  prepare?.(group);
  one.start();
  await one.process!.waitForEnd();
  return { group, code: one.exitCode, output: one.output };
}

function occupy(port: number): void {
  const server = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1');
  onTestFinished(() => void server.close());
}

const guardsOf = (pid: number): readonly number[] =>
  nodeProcesses(pid).filter((it) => {
    return isAlive(it) && readFileSync(`/proc/${it}/cmdline`, 'utf8').startsWith('lease-guard');
  });

describe.skipIf(WHY_NO_RUN)(titled('a program that runs alone', WHY_NO_RUN), () => {
  it('gets a token and its port, but no variable of the cluster', async () => {
    const environment = { BELLWETHER_DASHBOARD_PASSWORD: 'x', OWN: '1' };
    const { group, one } = await running({ environment });
    const seen = JSON.parse((await call(one.ports.http, '/environment')).body) as object;
    expect(seen).toMatchObject({ OWN: '1', PORT: `${group.programPort}` });
    expect(Object.keys(seen).filter((name) => name.startsWith('BELLWETHER_'))).toEqual([
      'BELLWETHER_FENCING_TOKEN',
      'BELLWETHER_REPLICA',
      'BELLWETHER_RUN_ID',
    ]);
    const dashboard = (auth: string) => call(one.ports.admin, '/dashboard', { auth });
    expect([(await dashboard('u:y')).status, (await dashboard('u:x')).status]).toEqual([401, 308]);
  });

  it('gets SIGHUP, and gives its exit code to a supervisor that is stopped', async () => {
    const { one } = await running({ environment: { STOP_CODE: '7' } });
    one.signal('SIGHUP', 'main');
    await one.said(/the server got SIGHUP/);
    await one.stop();
    expect(one.exitCode).toBe(7);
  });

  it('gets the stop signal through a shell, and is killed if it ignores that', async () => {
    const program = ['sh', '-c', `"$0" "$1"; true`, ...SERVER];
    const { one, instance } = await running({ program, flags: ['--stop-timeout', '2s'] });
    const daemon = Number((await call(one.ports.http, '/daemon')).body);
    one.signal('SIGTERM', 'main');
    await expect.poll(() => isAlive(instance.pid), WAIT).toBe(false);
    await one.process!.waitForEnd();
    expect([isAlive(daemon), one.output]).toEqual([false, expect.stringMatching(/programKilled/)]);
  });

  it('gets its stop signal once, and may let its children finish', async () => {
    const script = `trap 'echo stopping; echo go >&3; wait $job; echo job ended with $?; exit' TERM
      mkfifo "$0"; exec 3<>"$0"; (trap 'exit 9' TERM; echo begun; read go <&3) & job=$!; wait`;
    const { one } = await alone({
      program: ['sh', '-c', `cd "$XDG_STATE_HOME"; ${script}`, 'pipe'],
    });
    one.start();
    await one.said(/begun/);
    await one.stop();
    expect(one.output.match(/^(stopping|job ended.*)$/gm)).toEqual([
      'stopping',
      'job ended with 0',
    ]);
  });

  it('restarts when it hangs with requests open, even without a health check', async () => {
    const { one, instance } = await running({
      flags: ['--unhealthy-after', '1s', '--stop-timeout', '0'],
    });
    expect((await call(one.ports.http, '/hang', { method: 'POST' })).status).toBe(502);
    expect(one.output).toContain('was unhealthy for 1 s: OPTIONS / gets no answer');
    expect((await one.instance()).pid).not.toBe(instance.pid);
  });

  it('is killed by the next supervisor if it has outlived its own and its guard', async () => {
    const { one, instance } = await running();
    const [guard] = guardsOf(one.pid!);
    onTestFinished(() => signalProcess(instance.pid, 'SIGKILL'));
    process.kill(guard!, 'SIGSTOP');
    one.signal('SIGKILL', 'main');
    process.kill(guard!, 'SIGKILL');
    const { one: next } = await running();
    expect([isAlive(instance.pid), next.isRunning]).toEqual([false, true]);
  });

  it('starts in the release that its link names, and stops when npx has ended', async () => {
    const { group, one } = await alone();
    const [link, first, second] = ['current', '1', '2'].map((it) => join(group.directory, it));
    for (const release of [first!, second!]) mkdirSync(release);
    symlinkSync(first!, link!);
    const run = `"$@" run --admin ${one.ports.admin} -- sh -c 'echo "in $(pwd -P) as $$"; exec sleep 1000'`;
    const command = ['sh', '-c', `cd "$0"; ${run}; true`, link!, ...BELLWETHER] as const;
    const npx = new ServerProcess(command, { npm_lifecycle_script: 'bellwether' });
    const [, pid] = await npx.waitForOutput(/in .*\/1 as (\d+)/);
    const [, supervisor] = nodeProcesses(npx.pid!);
    onTestFinished(() => signalProcess(supervisor!, 'SIGKILL'));
    rmSync(link!);
    symlinkSync(second!, link!);
    rmSync(first!, { recursive: true });
    process.kill(Number(pid), 'SIGKILL');
    await npx.waitForOutput(/in .*\/2 as/);
    await npx.end('SIGTERM');
    expect(npx.output).toContain('programStopping');
  });

  it('restarts with a higher token when it fails its health check', async () => {
    const flags = ['--ready', '/healthz', '--unhealthy-after', '1s'];
    const { one, instance } = await running({ flags });
    await call(one.ports.http, '/sicken');
    await one.said(/was unhealthy for 1 s: GET \/healthz answers 500/);
    expect((await one.instance()).token).toBeGreaterThan(instance.token);
  });

  it('restarts when it is frozen, even without a health check', async () => {
    const { one, instance } = await running({ flags: ['--unhealthy-after', '300ms'] });
    process.kill(instance.pid, 'SIGSTOP');
    await one.said(/was unhealthy .* stopped by a signal/);
    expect((await one.instance()).pid).not.toBe(instance.pid);
  });

  it('keeps running when its guard is killed, and ends with its supervisor', async () => {
    const { one, instance } = await running();
    const [guard] = guardsOf(one.pid!);
    process.kill(guard!, 'SIGKILL');
    await expect.poll(() => guardsOf(one.pid!).filter((it) => it !== guard), WAIT).toHaveLength(1);
    expect(await one.instance()).toEqual(instance);
    const all = nodeProcesses(one.pid!);
    one.signal('SIGKILL', 'main');
    await expect.poll(() => all.filter(isAlive), WAIT).toEqual([]);
  });

  it('does not execute a request whose client has given up waiting', async () => {
    const { group, one } = await alone({
      program: ['sh', '-c', 'read go; exec "$0" "$1"', ...SERVER],
    });
    one.start();
    await one.said(/programStarting/);
    const cancel = new AbortController();
    const options = { method: 'POST', signal: cancel.signal };
    const given = call(one.ports.http, '/late', options, Buffer.from('x')).catch(String);
    await expect.poll(() => one.metric('run_waiting'), WAIT).toBe(1);
    cancel.abort();
    await expect.poll(() => one.metric('run_waiting'), WAIT).toBe(0);
    one.process!.writeLine('go');
    await Promise.all([given, one.instance()]);
    expect(group.executions('POST /late')).toBe(0);
  });

  it('makes requests wait within the bounds of time and number', async () => {
    const flags = ['--wait-timeout', '3s', '--max-waiting', '1'];
    const { one } = await alone({ flags, program: ['sleep', '1000'] });
    one.start();
    await one.said(/programStarting/);
    const answers = await Promise.all([0, 1].map(() => call(one.ports.http, '/')));
    expect(answers.map(({ status, body }) => `${status} ${body}`).sort()).toEqual([
      '503 bellwether: the program is not ready, and 1 requests are waiting for it\n',
      '503 bellwether: the program was not ready within 3 s\n',
    ]);
  });
});

describe.skipIf(WHY_NO_RUN)(titled('a mistake names its cause', WHY_NO_RUN), () => {
  it.each([
    [['--', 'no-such-command'], 127, '"no-such-command" is not a command in PATH'],
    [['--', 'npm start'], 127, 'Give each argument as a word of its own'],
    [['--', SERVER[1]], 126, 'is not executable'],
    [[], 2, "missing required argument 'COMMAND'"],
    [['--port', '8080', '--', 'true'], 2, "Give the clients' port and the program's own"],
    [['--port', '80:80', '--', 'true'], 2, 'cannot both listen on port 80'],
    [['--ready', '/healthz', '--', 'true'], 2, '--ready: add an HTTP --port'],
    [['--lease', '6000', '--', 'true'], 2, 'It must be a time with its unit'],
    [
      ['--discovery', 'a.test,b.test', '--', 'true'],
      2,
      'give all of them the same BELLWETHER_SECRET',
    ],
  ])('run %j', async (args, code, text) => {
    expect(await bellwether(['run', ...args])).toEqual({
      code,
      output: expect.stringContaining(text) as string,
    });
  });

  it.each([{ BELLWETHER_SECRET: SECRET }, { BELLWETHER_DISCOVERY: '' }])(
    'a cluster without its discovery: %j',
    async (environment) => {
      const { code, output } = await bellwether(['run', '--', 'true'], environment);
      expect([code, output]).toEqual([2, expect.stringContaining('DISCOVERY is empty or missing')]);
    },
  );

  it("the cluster's port is taken", async () => {
    const group = await Supervisors.create();
    const [first] = group.all;
    onTestFinished(() => group.destroy());
    occupy(first!.ports.cluster);
    first!.start();
    await first!.process!.waitForEnd();
    expect([first!.exitCode, first!.output]).toEqual([1, expect.stringContaining('in use')]);
    expect(first!.output).not.toMatch(/joinCluster|`port`|'local'/);
  });

  it('a public port that is taken', async () => {
    const { code, output } = await failing({}, ({ all }) => occupy(all[0]!.ports.tcp));
    expect([code, output]).toEqual([1, expect.stringContaining('another process listens there')]);
  });

  it("the program's port is taken, and no client is sent there", async () => {
    const { group, output } = await failing({}, ({ programPort }) => occupy(programPort));
    expect(output).toContain(`another process listens on its port ${group.programPort}`);
    expect(output).not.toContain('programStarting');
  });

  it('a program that listens on another port', async () => {
    const port = await findFreePortBlock(1);
    const { one } = await alone({
      flags: ['--start-timeout', '1s'],
      environment: { PORT: `${port}` },
    });
    one.start();
    await one.said(
      new RegExp(`it listens on .*:${port}.*, and not on loopback port \\d+: correct`),
    );
    expect(one.output).not.toContain('programReady');
  });

  it('a program that fails at its start', async () => {
    const broken = ({ directory }: Supervisors) => writeFileSync(join(directory, 'broken-a'), '');
    const { code, output } = await failing({}, broken);
    expect([code, output.match(/exited with code 5/g)?.length]).toEqual([5, 3]);
  });

  it('a program that goes into the background', async () => {
    const { code, output } = await failing({ program: ['sh', '-c', 'sleep 1000 &'] });
    expect([code, output]).toEqual([1, expect.stringContaining('make it run in the foreground')]);
  });
});

it.skipIf(WHY_NO_RUN)(titled('--local survives the kill of a replica', WHY_NO_RUN), async () => {
  const first = await findFreePortBlock(20);
  const flags = ['--local', '--lease=2s', '--port', `${first + 1}:${first}`];
  const local = new ServerProcess([...BELLWETHER, 'run', ...flags, '--', ...SERVER], {
    BELLWETHER_PORT: `${first + 5}`,
  });
  onTestFinished(() => void (local.isRunning && signalNode(local.pid!, 'SIGKILL')));
  await local.waitForOutput(/programElsewhere[^]*programElsewhere/);
  const rows = [...local.output.matchAll(/^([abc]) +(\d+) +http:\/\/127.0.0.1:(\d+)/gm)];
  const ask = async (row: RegExpMatchArray) =>
    (JSON.parse((await call(Number(row[3]), '/')).body) as Instance).replica;
  const active = await ask(rows[0]!);
  process.kill(Number(rows.find((row) => row[1] === active)![2]), 'SIGKILL');
  await expect.poll(() => ask(rows.find((row) => row[1] !== active)!), WAIT).not.toBe(active);
  const all = nodeProcesses(local.pid!);
  await local.end('SIGINT');
  expect([local.exitCode, all.filter(isAlive)]).toEqual([0, []]);
});
