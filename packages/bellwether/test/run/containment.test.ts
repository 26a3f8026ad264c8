/* Supervisors under the limits of a container or a hardened service. */
import { readFileSync } from 'node:fs';
import { availableParallelism, getPriority } from 'node:os';
import {
  BUILT_COMMAND,
  type Command,
  CpuQuota,
  isAlive,
  isInstalled,
  MemoryCap,
  nodeProcesses,
  ServerProcess,
  signalProcess,
  titled,
  whyNoCpuQuotas,
  whyNoMemoryCaps,
  whyNoMounts,
} from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { hasOwnCpuShare } from '../../src/run/process/precedence.ts';
import { call, Supervisors, WHY_NO_RUN } from './supervisors.ts';

const MIB = 2 ** 20;
const SLOW = { timeout: 120_000 };
const runOf = (...args: readonly string[]): Command => [
  process.execPath,
  BUILT_COMMAND,
  'run',
  ...args,
];

function launch(command: Command): ServerProcess {
  const supervisor = new ServerProcess(command);
  onTestFinished(async () => void (supervisor.isRunning && (await supervisor.end('SIGKILL'))));
  return supervisor;
}

const WHY_NO_CAP = WHY_NO_RUN ?? whyNoMemoryCaps();

it.skipIf(WHY_NO_CAP)(
  titled('workers that fill the memory are killed, and not the supervisor', WHY_NO_CAP),
  SLOW,
  async () => {
    const cap = new MemoryCap(256 * MIB);
    onTestFinished(() => cap.remove());
    // Each keeps 8 MiB, which is far less than the supervisor.
    const worker = `dd if=/dev/zero bs=8M count=1 2>/dev/null | sleep 1000`;
    const script = `i=0; while [ $((i += 1)) -le 60 ]; do (${worker}) & sleep 0.02; done; echo filled; wait`;
    const supervisor = launch(cap.commandIn(runOf('--', 'sh', '-c', script)));
    await supervisor.waitForOutput(/^filled/m);
    const isWorker = (pid: number) =>
      isAlive(pid) && readFileSync(`/proc/${pid}/comm`, 'utf8') === 'dd\n';
    expect(nodeProcesses(supervisor.pid!).filter(isWorker).length).toBeLessThan(32);
    expect(supervisor.isRunning).toBe(true);
    const scoreOf = (pid: number) => readFileSync(`/proc/${pid}/oom_score_adj`, 'utf8');
    expect(scoreOf(supervisor.pid!)).toBe(scoreOf(process.pid));
  },
);

const CPUS = availableParallelism();
const WHY_NO_QUOTA = WHY_NO_RUN ?? whyNoCpuQuotas();

describe.skipIf(WHY_NO_QUOTA)(titled("the program's priority", WHY_NO_QUOTA), SLOW, () => {
  it('lets the supervisor keep its lease while workers fill their CPU quota', async () => {
    const quotas = [0, 1, 2].map(() => new CpuQuota(0.5));
    const group = await Supervisors.create({
      flags: ['--lease', '3s'],
      wrap: (command, at) => quotas[at]!.commandIn(command),
    });
    onTestFinished(() => group.destroy(() => quotas.forEach((it) => it.remove())));
    const { instance, active, standby } = await (await group.start()).roles();
    const quota = quotas[group.all.indexOf(active)]!;
    const logged = active.output.length;
    const hasLost = (): boolean => active.output.slice(logged).includes('programLostLease');
    const { throttled } = quota.periods;
    const workers = Number((await call(standby.ports.http, '/spin?300')).body);
    await expect
      .poll(() => quota.periods.throttled - throttled > 150 || hasLost(), SLOW)
      .toBe(true);
    signalProcess(-workers, 'SIGKILL');
    expect([await standby.instance(), hasLost()]).toEqual([instance, false]);
  });

  it.for([0.5, CPUS - 0.5])(
    'lacks a CPU only if it needs none of it for a quota of %d',
    async (cores) => {
      const quota = new CpuQuota(cores);
      onTestFinished(() => quota.remove());
      const supervisor = launch(
        quota.commandIn(runOf('--', 'sh', '-c', 'echo "I have $(nproc)"; exec sleep 1000')),
      );
      await supervisor.waitForOutput(/programReady/);
      const [, count] = await supervisor.waitForOutput(/I have (\d+)/);
      expect(Number(count)).toBe(Math.max(Math.ceil(cores), CPUS - 1));
      const cpusOf = (pid: number) =>
        /Cpus_allowed:.*/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![0];
      expect(cpusOf(supervisor.pid!)).toBe(cpusOf(process.pid));
    },
  );

  it.skipIf(hasOwnCpuShare())('is that of any other service outside a cgroup', async () => {
    const supervisor = launch(runOf('--', 'sh', '-c', 'echo "I am $$"; exec sleep 1000'));
    await supervisor.waitForOutput(/programReady/);
    const [, pid] = await supervisor.waitForOutput(/I am (\d+)/);
    expect(getPriority(Number(pid))).toBe(getPriority());
  });
});

const WHY_NO_HIDING =
  WHY_NO_RUN ?? whyNoMounts() ?? (isInstalled('setpriv') ? undefined : 'setpriv is missing');

describe.skipIf(WHY_NO_HIDING)(titled('a program that /proc hides', WHY_NO_HIDING), () => {
  /** It forbids core dumps, as a program with file capabilities does, and ignores SIGTERM. */
  const HIDDEN = `const { DynamicLibrary } = require('node:ffi');
    new DynamicLibrary(null).getFunction('prctl', { return: 'i32', arguments: ['i32', 'i64'] })(4, 0n);
    process.on('SIGTERM', () => {}).stdout.write('hidden ' + process.pid + '\\n');
    setInterval(() => {}, 1e6)`;
  const MOUNT = 'mount -t proc -o hidepid=2,gid=4242 proc /proc && exec "$@"';
  const HIDING = [
    'unshare',
    '-m',
    'sh',
    '-c',
    MOUNT,
    'sh',
    'setpriv',
    '--bounding-set=-sys_ptrace',
  ] as const;

  async function hidden(...wrapper: readonly string[]) {
    const command = runOf('--stop-timeout', '1s', '--', ...wrapper, process.execPath, '-e', HIDDEN);
    const supervisor = launch([...HIDING, ...command]);
    const pid = Number((await supervisor.waitForOutput(/hidden (\d+)/))[1]);
    onTestFinished(() => void (isAlive(pid) && signalProcess(pid, 'SIGKILL')));
    await supervisor.waitForOutput(/programReady/);
    return { supervisor, pid };
  }

  it.each([
    ['itself', []],
    ['below a shell that ends', ['sh', '-c', '"$@"; true', 'sh']],
    ['in a session of its own', ['sh', '-c', 'setsid "$@" & wait', 'sh']],
  ])('has been killed when its supervisor has stopped: %s', async (_, wrapper) => {
    const { supervisor, pid } = await hidden(...wrapper);
    supervisor.child.kill('SIGTERM');
    await expect.poll(() => supervisor.isRunning, { timeout: 15_000 }).toBe(false);
    expect(isAlive(pid)).toBe(false);
  });

  it('is killed by its guard', async () => {
    const { supervisor, pid } = await hidden();
    supervisor.child.kill('SIGKILL');
    await expect.poll(() => isAlive(pid), { timeout: 15_000 }).toBe(false);
  });
});
