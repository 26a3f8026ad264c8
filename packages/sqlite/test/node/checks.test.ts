import { realTime } from '@bellwether/basics';
import { followFakeTimers } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { startChecks } from '../../src/checks.ts';
import { NODE_LIMITS } from '../../src/limits.ts';
import type { DatabaseCommand } from '../../src/machine/commands.ts';
import { DatabaseMachine } from '../../src/machine/database-machine.ts';
import type { Replica } from '../../src/replica.ts';
import { scriptCommand } from '../../src/sql/commands.ts';
import { NOTES, temporaryDirectory } from './support.ts';

/** Runs the checks on a leader that applies each proposal at once. */
async function leadChecks(memberCount: number) {
  const machine = new DatabaseMachine({});
  onTestFinished(() => machine.close());
  let index = await machine.open(temporaryDirectory());
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  onTestFinished(followFakeTimers(realTime));
  const cursors: string[] = [];
  const propose = async (command: DatabaseCommand): Promise<void> => {
    if (command.kind === 'check') cursors.push(command.cursor);
    machine.apply(command, { index: (index += 1), term: 1, origin: 1, timeMs: 0 });
    await machine.commit(index);
  };

  const members = { members: Array.from({ length: memberCount }) };
  const writes = { write: vi.fn(propose) };
  const start = (role: string): void => {
    const cluster = { members, status: {}, leadership: { role, isServing: true } };
    startChecks({ machine, writes, cluster } as unknown as Replica);
  };
  start('leader');
  const checkedIn = async (durationMs: number): Promise<string[]> => {
    await vi.advanceTimersByTimeAsync(durationMs);
    return cursors.splice(0);
  };
  const startFollower = (): void => start('follower');
  const write = (sql: string) => propose(scriptCommand(sql));
  return { write, writes, propose, checkedIn, startFollower, progress: machine.checks };
}

describe("the leader's checks", () => {
  it('make one pass soon after a write, and otherwise one an hour', async () => {
    const { write, checkedIn } = await leadChecks(3);
    await write(NOTES);
    const pass = await checkedIn(2000);
    expect([pass[0], pass.at(-1)]).toEqual(['', '["notes"]']);
    expect(await checkedIn(60_000)).toEqual([]);
    await write('INSERT INTO notes DEFAULT VALUES');
    expect(await checkedIn(2000)).toEqual(pass);
    expect(await checkedIn(NODE_LIMITS.idlePassGapMs + 2000)).toEqual(pass);
  });

  it('finish the pass during which a replica starts, and then make a whole one', async () => {
    const { write, propose, checkedIn, startFollower, progress } = await leadChecks(3);
    await write(`${NOTES}; CREATE TABLE others (a)`);
    const pass = await checkedIn(2000);
    while (progress.cursor !== pass.at(-1))
      await propose({ kind: 'check', cursor: progress.cursor });
    startFollower();
    expect(await checkedIn(60_000)).toEqual([...pass.slice(0, -1), '', pass.at(-1), ...pass]);
  });

  it('make a pass for a replica whose first check fails', async () => {
    const { write, writes, checkedIn, startFollower } = await leadChecks(3);
    await write(NOTES);
    const pass = await checkedIn(2000);
    writes.write.mockRejectedValueOnce(new Error('overloaded'));
    startFollower();
    expect(await checkedIn(60_000)).toEqual(pass);
  });

  it('repeat a pass that a late check of the previous one has cut short', async () => {
    const { write, propose, checkedIn } = await leadChecks(3);
    await write(`${NOTES}; CREATE TABLE others (a)`);
    const pass = await checkedIn(2000);
    const shortened = ['', '["others"]'];
    for (const cursor of shortened) await propose({ kind: 'check', cursor });
    expect(await checkedIn(60_000)).toEqual([...shortened, ...pass]);
  });

  it('continue soon after the process was suspended during a check', async () => {
    const { write, checkedIn, progress } = await leadChecks(3);
    await write(NOTES);
    const pass = await checkedIn(2000);
    progress.tookMs = 60_000;
    await checkedIn(2000);
    await write('INSERT INTO notes DEFAULT VALUES');
    expect(await checkedIn(3000)).toEqual(pass);
  });

  it('do not run on the only member', async () => {
    const { write, checkedIn } = await leadChecks(1);
    await write(NOTES);
    expect(await checkedIn(60_000)).toEqual([]);
  });
});
