/* One start of a program, without a supervisor around it. */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  findFreePortBlock,
  isAlive,
  isFrozen,
  nodeProcesses,
  signalProcess,
  titled,
} from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Failure } from '../../src/run/decisions/events.ts';
import { Checks } from '../../src/run/process/checks.ts';
import { monotonicMs } from '../../src/run/process/guard.ts';
import { Instance } from '../../src/run/process/instance.ts';
import { newRunId } from '../../src/run/process/orphans.ts';
import { processTable } from '../../src/run/process/process-table.ts';
import { MARK_DESCRIPTOR, processTree } from '../../src/run/process/process-tree.ts';
import type { RunSettings } from '../../src/run/settings.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { WAIT, WHY_NO_RUN } from './supervisors.ts';

/** Runs its child as a job, and ends if it sees that stop. */
const WRAPPER = 'exec 2>/dev/null; set -m; sh -c "$0" & fg >/dev/null; echo $? >wrapper';

function start(command: RunSettings['command'], more: Partial<RunSettings> = {}) {
  const directory = scratchDirectory();
  const settings = { command, workingDirectory: directory, ports: [], ...more } as RunSettings;
  const failures: Failure[] = [];
  const onFailed = (failure: Failure): void => void failures.push(failure);
  const [id, variables, deadlineMs] = [newRunId(), {}, undefined];
  const instance = new Instance({ settings, id, variables, deadlineMs, onFailed });
  onTestFinished(async () => {
    instance.kill();
    await instance.stop('SIGTERM');
  });
  const has = (name: string): boolean => fs.existsSync(join(directory, name));
  const read = async (name: string): Promise<number> => {
    const text = () => fs.readFileSync(join(directory, name), 'utf8');
    await expect.poll(text, WAIT).toMatch(/\n/);
    return Number(text());
  };
  return { instance, settings, failures, has, read };
}

const stateOf = (pid: number): string =>
  fs.readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]![0]!;

describe.skipIf(WHY_NO_RUN)(titled('a pause', WHY_NO_RUN), () => {
  it('is not seen by a shell with job control', async () => {
    const { instance, has, read } = start(['bash', '-c', WRAPPER, 'echo $$ >job; exec sleep 99']);
    await read('job');
    instance.pids();
    for (let pauses = 0; pauses < 200; pauses++) {
      instance.pause();
      if (pauses % 50 === 0) await expect.poll(() => isFrozen(instance.pid!), WAIT).toBe(true);
      instance.resume();
      await nextTurn();
      expect(has('wrapper')).toBe(false);
    }
    process.kill(await read('job'), 'SIGKILL');
    expect(await read('wrapper')).toBe(137);
  });

  it('reaches a new daemon, and leaves a process that the program has stopped', async () => {
    const daemon = `trap 'setsid sleep 99 & echo $! >daemon' USR1`;
    const script = `${daemon}; sleep 99 & kill -STOP $!; echo $! >stopped; while :; do wait; done`;
    const { instance, read } = start(['sh', '-c', script]);
    const stopped = await read('stopped');
    await expect.poll(() => stateOf(stopped), WAIT).toBe('T');
    instance.pids();
    instance.forward('SIGUSR1');
    const late = await read('daemon');
    await expect.poll(() => fs.readFileSync(`/proc/${late}/comm`, 'utf8'), WAIT).toBe('sleep\n');
    instance.pause();
    await expect.poll(() => stateOf(late), WAIT).toBe('T');
    instance.resume();
    expect([stateOf(late) === 'T', stateOf(stopped)]).toEqual([false, 'T']);
  });
});

describe.skipIf(WHY_NO_RUN)(titled('a program whose deadline has passed', WHY_NO_RUN), () => {
  const JOB = `trap 'echo >ran' HUP TERM CONT; echo $$ >job; sleep 99 & while :; do wait; done`;

  async function frozen() {
    const started = start(['bash', '-c', WRAPPER, JOB]);
    const job = await started.read('job');
    // The guard does it, since nothing calls the instance from here on.
    started.instance.renew(monotonicMs() + 200);
    await expect.poll(() => isFrozen(job), WAIT).toBe(true);
    return { ...started, job, pids: nodeProcesses(started.instance.pid!) };
  }

  it('stays frozen after a pause, and continues without its shell noticing', async () => {
    const { instance, job, read } = await frozen();
    instance.pause();
    instance.resume();
    expect(isFrozen(instance.pid!)).toBe(true);
    expect(instance.thaw(undefined)).toBe(true);
    await read('ran');
    process.kill(job, 'SIGKILL');
    expect(await read('wrapper')).toBe(137);
  });

  it('is stopped without running again', async () => {
    const { instance, pids, has } = await frozen();
    expect(await instance.stop('SIGTERM')).toBe(137);
    expect([pids.filter(isAlive), has('ran'), has('wrapper')]).toEqual([[], false, false]);
  });

  it('is killed if something else keeps continuing it', async () => {
    const { job, pids } = await frozen();
    const isOver = (): boolean => (signalProcess(job, 'SIGCONT'), !pids.some(isAlive));
    await expect.poll(isOver, { ...WAIT, interval: 300 }).toBe(true);
  });
});

describe.skipIf(WHY_NO_RUN)(titled('a start that outlasts its timeout', WHY_NO_RUN), () => {
  const TIMES = { timeoutMs: 1_500, workingMs: 6_000 };
  const listen = (status: string) =>
    `require('http').createServer((_, it) => it.writeHead(${status}).end()).listen(process.env.PORT)`;

  async function outcomeOf(script: string, times = TIMES): Promise<string | undefined> {
    const port = await findFreePortBlock(1);
    const ports = [
      { listen: { address: '127.0.0.1', port: 1 }, target: port, kind: 'http' },
    ] as const;
    const ready = { port, path: '/', host: 'localhost' };
    const { instance, settings } = start([process.execPath, '-e', script], { ports, ready });
    const checks = new Checks(settings, instance, new AbortController().signal);
    return (await checks.untilReady(times, () => undefined))?.message;
  }

  const WRITES = `setInterval(() => fs.appendFileSync('rows', 'x'.repeat(99)), 200)`;
  const AFTER_TWO = `setTimeout(() => ${listen('200')}, 3_500)`;

  it.each([
    ['writes', `${WRITES}; ${AFTER_TWO}`],
    ['computes', `while (performance.now() < 3_500); ${listen('200')}`],
    ['writes, and answers 503', `${WRITES}; ${listen('performance.now() < 3_500 ? 503 : 200')}`],
  ])('continues if it %s', async (_, script) => {
    expect(await outcomeOf(script, { ...TIMES, workingMs: 60_000 })).toBeUndefined();
  });

  it.each([
    ['waits', 'setTimeout(() => {}, 1e6)'],
    ['only answers its checks', listen('503')],
  ])('ends if it %s', async (_, script) => {
    const outcome = await outcomeOf(script, { ...TIMES, workingMs: 3_600_000 });
    expect(outcome).toMatch(/^was not ready after 1\.5 s without any work/);
  });

  it('ends at the second limit if it spins', async () => {
    const outcome = await outcomeOf('for (;;);', { ...TIMES, workingMs: 3_000 });
    expect(outcome).toMatch(/^was not ready after 3 s:/);
  });

  it('ends at a timeout that the user has given', async () => {
    const outcome = await outcomeOf(WRITES, { ...TIMES, workingMs: 0 });
    expect(outcome).toMatch(/^was not ready after 1\.5 s:/);
  });
});

it.skipIf(WHY_NO_RUN)('marks without a leader match no session, and never an ancestor', () => {
  const table = processTable(fs);
  const marks = { id: newRunId(), descriptor: MARK_DESCRIPTOR, supervisor: 0 };
  const statOf = (pid: number) => table.statOf(pid) && { ...table.statOf(pid)!, session: 0 };
  expect(processTree({ ...table, statOf }).find(marks)).toEqual([]);
  const linkOf = (pid: number | string) => (pid === process.ppid ? marks.id : '');
  expect(processTree({ ...table, linkOf }).find(marks)).toEqual([]);
});
