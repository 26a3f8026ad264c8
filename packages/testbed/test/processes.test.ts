import { existsSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  ManagedProcess,
  type MemberPlace,
  type ReplicaSet,
  titled,
  whyNoShell,
  withReplicas,
} from '../src/index.ts';

/** Resolves once the script has run its first part. */
async function started(first: string, then: string) {
  const problems: string[] = [];
  const options = { name: 'it', stopMsMax: 50, onProblem: (text: string) => problems.push(text) };
  const managed = new ManagedProcess(['sh', '-c', `${first}; echo ready; ${then}`], options);
  onTestFinished(() => managed.kill());
  managed.start();
  await managed.process!.waitForOutput(/ready/);
  return { managed, problems };
}

const noShell = whyNoShell();

describe.skipIf(noShell !== undefined)(titled('a managed process', noShell), () => {
  it('is killed while it is paused, and keeps its output across a restart', async () => {
    const { managed, problems } = await started('true', 'read line');
    managed.signal('SIGSTOP');
    expect(managed.isPaused).toBe(true);
    await managed.kill();
    managed.start();
    await managed.process!.waitForOutput(/ready/);
    expect(managed).toMatchObject({ isPaused: false, output: 'ready\n\n--- restart ---\nready\n' });
    expect(problems).toEqual([]);
  });

  it('reports an exit without a request, with its output', async () => {
    const { managed, problems } = await started('true', 'exit 3');
    await managed.process!.waitForEnd();
    expect(problems).toEqual([expect.stringContaining('it ended with 3:\nready')]);
    expect(() => managed.assertRunning()).toThrow('it ended with 3');
  });

  it('is reported and killed if it ignores SIGTERM', async () => {
    const { managed, problems } = await started('trap "" TERM', 'read line');
    await managed.stop();
    expect(problems).toEqual(['it did not stop within 50 ms of SIGTERM']);
    expect(managed.process!.signalCode).toBe('SIGKILL');
  });
});

interface Tasks {
  open(place: MemberPlace): Promise<void>;
  id(): number;
  fail(code: string): void;
  hang(): void;
  exitSoon(code: number): void;
}

describe('replicas', { timeout: 60_000 }, () => {
  const program = new URL('testdata/replica.mjs', import.meta.url);

  it('answer overlapping calls, reject them when killed, and are removed afterwards', async () => {
    const { all, directory } = await withReplicas({ program }, async (set: ReplicaSet<Tasks>) => {
      const second = set.all[1]!;
      const hanging = second.ask('hang').catch((error: unknown) => error);
      await expect(second.ask('fail', 'MINE')).rejects.toMatchObject({ code: 'MINE' });
      await second.kill();
      expect(await hanging).toMatchObject({ code: 'EXITED' });
      await expect(second.ask('id')).rejects.toThrow('replica 2 ended with SIGKILL');
      await second.open();
      expect(await second.ask('id')).toBe(2);
      return set;
    });
    expect(all.map(({ isRunning }) => isRunning)).toEqual([false, false, false]);
    expect(existsSync(directory)).toBe(false);
  });

  it('fail the work when one exits by itself', async () => {
    const work = withReplicas<Tasks, void>({ program }, async ({ all }) => {
      await all[2]!.ask('exitSoon', 5);
      await all[0]!.ask('hang');
    });
    await expect(work).rejects.toThrow('replica 3 ended with 5');
  });
});
