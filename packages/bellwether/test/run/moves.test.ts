import { once } from 'node:events';
import { mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { Agent, get, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import {
  CertificateAuthority,
  whyNoCertificates,
  whyNoSlowDisks,
  findFreePortBlock,
  isAlive,
  isFrozen,
  nodeProcesses,
  SlowDisk,
  SmallDisk,
  titled,
  whyNoMounts,
} from '@bellwether/testbed';
import { describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import {
  call,
  type Options,
  SECRET,
  type Supervisor,
  Supervisors,
  WAIT,
  WHY_NO_RUN,
} from './supervisors.ts';

const POST = { method: 'POST' };
const SHORT_LEASE = ['--lease', '2s'];
/** Its session outlasts `WAIT`. */
const LONGEST_LEASE = ['--lease', '24s'];

async function started(options?: Options): Promise<Supervisors> {
  const group = await Supervisors.create(options);
  onTestFailed(() => group.all.forEach((it) => console.error(it.logTail)));
  onTestFinished(() => group.destroy());
  return group.start();
}

/** Sends writes without a pause. The result ends that, and resolves with the statuses other than 200. */
function writing(...through: readonly Supervisor[]): () => Promise<readonly unknown[]> {
  const agent = new Agent({ keepAlive: true });
  const failures: unknown[] = [];
  const over = new AbortController();
  const loops = [...through, ...through].map(async ({ ports }) => {
    while (!over.signal.aborted) {
      const answer = await call(ports.http, '/', { ...POST, agent }, Buffer.from('x')).catch(
        String,
      );
      if (typeof answer === 'string' || answer.status !== 200) failures.push(answer);
    }
  });
  return async () => {
    over.abort();
    await Promise.all(loops);
    agent.destroy();
    return failures;
  };
}

const SLOW = { timeout: 120_000 };

describe.skipIf(WHY_NO_RUN)(titled('the program of three replicas', WHY_NO_RUN), SLOW, () => {
  it('moves on switchover and SIGTERM without a failed request, and is reported', async () => {
    const group = await started({ flags: ['--ready', '/healthz'], hasSecret: true });
    const { instance, active, standby, other } = await group.roles();
    expect((await call(other.ports.http, '/environment')).body).not.toContain(SECRET);
    const stopWriting = writing(active, other);
    expect(await group.command('switchover', standby.name)).toMatchObject({ code: 0 });
    const health = await group.command('health', '--json');
    expect(JSON.parse(health.output)).toMatchObject({
      program: {
        details: {
          state: 'running',
          replica: standby.name,
          moves: 1,
          lastMove: { from: active.name, reason: 'a switchover was requested' },
        },
      },
    });
    await expect.poll(() => other.metric('run_up'), WAIT).toBe(1);
    expect([await active.probe('active'), await standby.probe('active')]).toEqual([503, 200]);
    await standby.stop();
    expect([standby.exitCode, await stopWriting()]).toEqual([0, []]);
    expect((await other.instance()).token).toBeGreaterThan(instance.token);
    await expect.poll(() => other.metric('run_moves_total'), WAIT).toBe(2);
    expect((await group.command('health')).output).toMatch(
      new RegExp(`running on . since 20.* moved from ${standby.name} because . was told to stop`),
    );
  });

  it('serves others until a slow write has ended, and waits for no stream or long poll', async () => {
    const group = await started({ flags: ['--drain-timeout', '1h', '--stop-timeout', '1h'] });
    const { instance, active, standby } = await group.roles();
    const { http: port } = standby.ports;
    const hold = `/hold?token=${instance.token}`;
    const events = get({ host: '127.0.0.1', port, path: '/events', agent: false });
    const [stream] = (await once(events, 'response')) as [IncomingMessage];
    const write = call(port, hold, POST);
    await active.said(/holding 1/);
    const moved = group.command('switchover', standby.name);
    await active.said(/programSettling/);
    const poll = call(port, hold);
    await active.said(/holding 2/);
    expect(await standby.instance()).toEqual(instance);
    active.process!.child.kill('SIGUSR2');
    expect(JSON.parse((await write).body)).toEqual(instance);
    expect(JSON.parse((await poll).body)).toMatchObject({ replica: standby.name });
    expect([await text(stream), (await moved).code]).toEqual(['data: first\n\n', 0]);
  });

  it('ends the idle TCP connections for which the program waits', async () => {
    const group = await started({ environment: { AWAITS_TCP_CLIENTS: '1' } });
    const { active, standby } = await group.roles();
    const clients = [active.ports.tcp, standby.ports.tcp].map((port) => connect(port, '127.0.0.1'));
    await Promise.all(clients.map((it) => once(it, 'readable')));
    expect((await group.command('switchover', standby.name)).code).toBe(0);
    expect(await Promise.all(clients.map((it) => text(it)))).toEqual(['hello ', 'hello ']);
    await active.said(/still has TCP clients.*--stop-signal/);
    expect(active.output).not.toContain('programKilled');
  });

  it('cuts off a download that outlasts the drain, and waits for no lost standby', async () => {
    const flags = [...SHORT_LEASE, '--drain-timeout', '2s', '--stop-timeout', '1h'];
    const group = await started({ flags });
    const { active, standby, other } = await group.roles();
    const downloads = [standby, other].map(({ ports }) => {
      const request = get({ host: '127.0.0.1', port: ports.http, path: '/flood', agent: false });
      onTestFinished(() => void request.destroy());
      return once(
        request.on('error', () => undefined),
        'response',
      );
    });
    await Promise.all(downloads);
    other.signal('SIGSTOP');
    await expect.poll(() => active.metric('app_members'), WAIT).toBe(2);
    const stopWriting = writing(standby);
    expect((await group.command('switchover', standby.name)).code).toBe(0);
    expect(await stopWriting()).toEqual([]);
    expect(active.output).toContain(': 1 requests have not ended in time');
  });

  it('is reached from all replicas after a release has changed its port', async () => {
    const group = await started();
    const { standby, other } = await group.roles();
    await standby.stop();
    const port = await findFreePortBlock(1);
    standby.args[standby.args.findIndex((it) => it.endsWith(`:${group.programPort}`))] =
      `127.0.0.1:${standby.ports.http}:${port}`;
    standby.args.push('--port', `127.0.0.2:${other.ports.http}:${port}`);
    standby.start();
    await expect.poll(() => standby.probe('serving').catch(String), WAIT).toBe(200);
    expect((await group.command('switchover', standby.name)).code).toBe(0);
    expect((await other.instance()).replica).toBe(standby.name);
  });

  it('is still forwarded by a stopping replica until its load balancer has noticed', async () => {
    const group = await started();
    const { instance, standby, other } = await group.roles();
    expect(await standby.probe('serving')).toBe(200);
    standby.signal('SIGTERM', 'main');
    await standby.said(/event=stopping/);
    await group.command('health');
    for (const _ of [1, 2, 3]) {
      expect(await standby.instance()).toEqual(instance);
      expect(await standby.probe('serving')).toBe(503);
    }
    await standby.process!.waitForEnd();
    await expect
      .poll(async () => (await group.command('health')).output, WAIT)
      .toMatch(new RegExp(`only 2 of the 3 listed replicas are there: .*${other.name}`));
  });

  it('stays where it works while the other replicas have a release that cannot start', async () => {
    const group = await started();
    const { active, standby, other } = await group.roles();
    const brokenFile = ({ name }: Supervisor) => join(group.directory, `broken-${name}`);
    for (const it of [standby, other]) writeFileSync(brokenFile(it), '');
    const stopWriting = writing(other);
    const { code, output } = await group.command('switchover', standby.name);
    expect([code, output]).toEqual([1, expect.stringContaining('exited with code 5. It runs on')]);
    expect([await standby.probe('ready'), await standby.probe('serving')]).toEqual([503, 200]);
    active.signal('SIGTERM', 'main');
    await active.said(/stopPostponed[^]*programReady/);
    expect((await other.instance()).replica).toBe(active.name);
    expect(await group.command('health')).toMatchObject({
      code: 1,
      output: expect.stringContaining(`on ${other.name}, the program exited with code 5`) as string,
    });
    await standby.stop();
    rmSync(brokenFile(standby));
    standby.start();
    await active.process!.waitForEnd();
    expect((await other.instance()).replica).toBe(standby.name);
    expect([active.exitCode, await stopWriting()]).toEqual([0, []]);
  });

  it('restarts after a crash and then moves; only a safe request is repeated, once', async () => {
    const group = await started();
    const { active, standby } = await group.roles();
    expect((await call(standby.ports.http, '/crash', POST)).status).toBe(502);
    expect((await standby.instance()).replica).toBe(active.name);
    expect((await call(standby.ports.http, '/crash')).status).toBe(502);
    expect((await standby.instance()).replica).not.toBe(active.name);
    expect([group.executions('POST /crash'), group.executions('GET /crash')]).toEqual([1, 2]);
    expect((await group.command('health')).output).toContain('3 of 3 voters up');
  });

  it.each(['SIGKILL', 'SIGSTOP'] as const)(
    'has ended, with its daemon, before it starts elsewhere after %s to its supervisor',
    async (signal) => {
      const group = await started({ flags: SHORT_LEASE });
      const { instance, active, standby } = await group.roles();
      const daemon = Number((await call(standby.ports.http, '/daemon')).body);
      expect(isAlive(daemon)).toBe(true);
      expect(nodeProcesses(active.pid!)).not.toContain(daemon);
      active.signal(signal, 'main');
      expect((await standby.instance()).pid).toBeGreaterThan(0);
      await expect.poll(async () => (await standby.instance()).replica, WAIT).not.toBe(active.name);
      expect([instance.pid, daemon].filter(isAlive)).toEqual([]);
      expect(active.output).not.toContain('got SIGTERM');
      const successor = await standby.instance();
      if (signal === 'SIGSTOP') active.signal('SIGCONT', 'main');
      else await active.restart();
      expect(await active.instance()).toEqual(successor);
    },
  );

  it('is frozen in an outage, and continues with its open request', async () => {
    const group = await started({ flags: ['--lease', '3s'] });
    const { instance, active, standby, other } = await group.roles();
    const held = call(active.ports.http, `/hold?token=${instance.token}`, POST);
    await active.said(/holding 1/);
    for (const it of [standby, other]) it.signal('SIGSTOP');
    await active.said(/programLostLease/);
    expect(isAlive(instance.pid) && isFrozen(instance.pid)).toBe(true);
    for (const it of [standby, other]) it.signal('SIGCONT');
    await active.said(/the program continues/);
    for (const it of group.all) expect(await it.instance()).toEqual(instance);
    active.process!.child.kill('SIGUSR2');
    expect(JSON.parse((await held).body)).toEqual(instance);
    expect(active.output).not.toContain('got SIGTERM');
    expect(await group.command('switchover', standby.name)).toMatchObject({ code: 0 });
  });

  it('continues after the other replicas were killed, and have started again', async () => {
    const group = await started({ flags: ['--lease', '3s'] });
    const { instance, active, standby, other } = await group.roles();
    await Promise.all([standby.kill(), other.kill()]);
    await active.said(/programLostLease/);
    standby.start();
    expect(await standby.instance()).toEqual(instance);
  });

  it('is killed without running again if its replica is stopped during an outage', async () => {
    const group = await started({ flags: SHORT_LEASE });
    const { instance, active, standby, other } = await group.roles();
    await Promise.all([standby.kill(), other.kill()]);
    await active.said(/programLostLease/);
    await active.stop();
    expect([isAlive(instance.pid), active.exitCode]).toEqual([false, 137]);
    expect(active.output).not.toContain('got SIGTERM');
  });

  it('gets more than ten seconds to stop, but not for a client that it waits for', async () => {
    const environment = { AWAITS_TCP_CLIENTS: '1', STOP_MS: '2000', STOP_CODE: '7' };
    const group = await started({ environment });
    const { active, standby } = await group.roles();
    const client = connect(standby.ports.tcp, '127.0.0.1').on('error', () => undefined);
    await once(client.resume(), 'data');
    // A busy client that seems to speak TLS is never told to leave.
    const timer = setInterval(() => client.write('\x16'), 50);
    onTestFinished(() => clearInterval(timer));
    await active.stop();
    expect([active.exitCode, active.output.includes('programKilled')]).toEqual([7, false]);
  });

  it('comes back with a higher token after all replicas were killed', async () => {
    const group = await started({ flags: SHORT_LEASE });
    const { instance } = await group.roles();
    await Promise.all(group.all.map((it) => it.kill()));
    const [first, second] = group.all as [Supervisor, Supervisor];
    first.start();
    await expect.poll(() => first.probe('serving').catch(String), WAIT).toBe(503);
    expect(first.output).not.toMatch(/restart ---[^]*programStarting/);
    second.start();
    expect((await first.instance()).token).toBeGreaterThan(instance.token);
  });

  it('keeps running while a standby stops, which waits for a TCP client but no stream', async () => {
    const group = await started({ flags: ['--drain-timeout', '1h'] });
    const { instance, standby, other } = await group.roles();
    const { http, tcp } = standby.ports;
    const events = get({ host: '127.0.0.1', port: http, path: '/events', agent: false });
    const [stream] = (await once(events, 'response')) as [IncomingMessage];
    const socket = connect({ host: '127.0.0.1', port: tcp });
    await once(socket, 'readable');
    stream.on('error', () => undefined).resume();
    standby.signal('SIGTERM', 'main');
    await expect.poll(() => call(http, '/').catch(String), WAIT).toMatch(/ECONNREFUSED/);
    expect(await text(socket.end('still'))).toBe('hello still');
    await standby.process!.waitForEnd();
    expect([standby.exitCode, await other.instance()]).toEqual([0, instance]);
  });

  it.skipIf(whyNoMounts())(
    titled('moves in order when its disk is full', whyNoMounts()),
    async () => {
      const group = await Supervisors.create();
      const disks = group.all.map(({ name, args }) => {
        const directory = join(group.directory, name);
        mkdirSync(directory);
        args.push('--state-dir', join(directory, 'state'));
        return new SmallDisk(directory, 32 * 2 ** 20);
      });
      onTestFinished(() => group.destroy(() => disks.forEach((disk) => disk.remove())));
      const { active, standby } = await (await group.start()).roles();
      const reserve = join(group.directory, active.name, 'state', 'reserve');
      await expect.poll(() => statSync(reserve).size, WAIT).toBe(4 * 2 ** 20);
      const stopWriting = writing(standby);
      disks[group.all.indexOf(active)]!.fill();
      await active.said(/because the disk of . was full[^]*programElsewhere/);
      expect(await stopWriting()).toEqual([]);
    },
  );

  it.skipIf(whyNoSlowDisks())(
    titled('moves when its disk hangs, and the replica returns with the disk', whyNoSlowDisks()),
    async () => {
      const group = await Supervisors.create();
      const disks = group.all.map(({ args }) => {
        const disk = new SlowDisk(group.directory, 0);
        args.push('--state-dir', join(disk.directory, 'state'));
        return disk;
      });
      onTestFinished(() => {
        disks.forEach((disk) => disk.resume());
        return group.destroy(() => disks.forEach((disk) => disk.remove()));
      });
      const { active, standby } = await (await group.start()).roles();
      const disk = disks[group.all.indexOf(active)]!;
      disk.hang();
      await expect.poll(async () => (await standby.instance()).replica, WAIT).not.toBe(active.name);
      disk.resume();
      await active.said(/programLostLease[^]*programElsewhere/);
    },
  );

  it.skipIf(whyNoCertificates())(
    titled('is reached over TLS, also after the certificates are replaced', whyNoCertificates()),
    async () => {
      const group = await Supervisors.create();
      onTestFinished(() => group.destroy());
      const [ca, own] = [join(group.directory, 'ca.pem'), join(group.directory, 'own.pem')];
      const issue = (): void => {
        const authority = new CertificateAuthority();
        const { key, cert } = authority.issue(['replica.test']);
        writeFileSync(ca, authority.certificate);
        writeFileSync(own, key + cert);
      };
      const flags = ['--ca', ca, '--cert', own];
      issue();
      for (const { args } of group.all) args.push(...flags);
      const { standby, other } = await (await group.start()).roles();
      issue();
      await Promise.all(group.all.map((it) => it.said(/certificatesRenewed/)));
      expect(await group.command('switchover', standby.name, ...flags)).toMatchObject({ code: 0 });
      expect((await other.instance()).replica).toBe(standby.name);
    },
  );

  it('gets its whole time to stop when all replicas stop together', async () => {
    const group = await started({ environment: { STOP_CODE: '7' } });
    const { active } = await group.roles();
    await Promise.all(group.all.map((it) => it.stop()));
    expect(active.exitCode).toBe(7);
    expect(group.all.map(({ output }) => output).join()).not.toMatch(/programKilled|LostLease/);
  });

  it('starts without a wait for its old lock after a crash of all replicas', async () => {
    const group = await started({ flags: LONGEST_LEASE });
    const { instance, active, standby, other } = await group.roles();
    await Promise.all(group.all.map((it) => it.kill()));
    for (const it of [standby, other]) it.start();
    await standby.said(new RegExp(`was last on ${active.name}, which cannot be reached`));
    const output = () => group.all.map((it) => it.process!.output).join();
    expect(standby.process!.output + other.process!.output).not.toMatch(/programStarting/);
    active.start();
    await expect.poll(output, WAIT).toMatch(/programStarting/);
    expect(isAlive(instance.pid)).toBe(false);
    expect((await standby.instance()).token).toBeGreaterThan(instance.token);
  });

  it('stops in order again right after a stop of all replicas', async () => {
    const group = await started({ flags: LONGEST_LEASE });
    const first = await group.roles();
    for (const it of [first.standby, first.other, first.active]) await it.stop();
    const { active, standby, other } = await (await group.start()).roles();
    const isListed = async () => (await standby.metric('app_members')) > 3;
    await expect.poll(isListed, WAIT).toBe(false);
    for (const it of [standby, other]) await it.stop();
    expect(active.process!.output).toMatch(/too few replicas would remain/);
  });
});
