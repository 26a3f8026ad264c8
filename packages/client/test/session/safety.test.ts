import { ErrorCode, OpCode } from '@bellwether/protocol';
import { describe, expect, it } from 'vitest';
import { SessionSafety } from '../../src/session/session-safety.ts';
import { settle } from '../support/fake-world.ts';
import {
  connect,
  connectForLong,
  one,
  statesOf,
  two,
  useTwoServers,
  world,
} from '../support/two-servers.ts';

useTwoServers();

describe("the session's safe deadline", () => {
  it('starts one timeout after the connect request, and a single server cannot extend it', async () => {
    const client = await connect();
    const openedMs = world.nowMs();
    expect(client.sessionSafeUntilMs).toBe(openedMs + 10_000);
    for (let i = 0; i < 5; i++) {
      await world.advance(1_000);
      await client.getData('/a');
      await client.sync();
    }
    await world.advance(4_000);
    expect(one.opCodes).not.toContain(OpCode.multi);
    expect(client.sessionSafeUntilMs).toBe(openedMs + 10_000);
  });

  it('follows what a quorum committed, and what the leader knew of the client at that time', async () => {
    const client = await connect();
    const openedMs = world.nowMs();
    for (let i = 1; i <= 5; i++) {
      await world.advance(1_000);
      await client.getData('/a');
    }
    await client.setData('/a', 'x');
    // Sent 5 s after the start; activity up to 2.5 s had been reported by then.
    expect(client.sessionSafeUntilMs).toBe(openedMs + 2_000 + 10_000);
  });

  it('is not extended by a rejected write', async () => {
    const client = await connectForLong();
    await world.advance(5_000);
    const beforeMs = client.sessionSafeUntilMs;
    one.react = () => ({ error: ErrorCode.notReadOnly });
    await expect(client.setData('/a', 'x')).rejects.toMatchObject({ code: 'notReadOnly' });
    expect(client.sessionSafeUntilMs).toBe(beforeMs);
  });

  it('is extended by a confirmation after a reconnect, but not by the reconnect itself', async () => {
    const client = await connectForLong();
    const beforeMs = client.sessionSafeUntilMs;
    await world.advance(5_000);
    one.disconnect();
    await client.getData('/a');
    expect(client.sessionSafeUntilMs).toBe(beforeMs);
    await client.confirmSession();
    expect(client.sessionSafeUntilMs).toBeGreaterThan(world.nowMs() + 9_000);
  });

  it('stays in the future while confirmation is on, and costs nothing while it is off', async () => {
    const client = await connect();
    const end = client.keepSessionConfirmed();
    let least = Number.POSITIVE_INFINITY;
    for (let i = 0; i < 100; i++) {
      await world.advance(500);
      least = Math.min(least, client.sessionSafeUntilMs - world.nowMs());
    }
    expect(least).toBeGreaterThan(10_000 / 3);
    const count = (): number => one.opCodes.filter((opCode) => opCode === OpCode.multi).length;
    expect(count()).toBeGreaterThan(25);
    expect(count()).toBeLessThanOrEqual(31);
    end();
    const before = count();
    await world.advance(20_000);
    expect(count()).toBe(before);
  });

  it('stays confirmed for the next holder when an earlier one is released twice', async () => {
    const client = await connectForLong();
    const endFirst = client.keepSessionConfirmed();
    endFirst();
    endFirst();
    const end = client.keepSessionConfirmed();
    await world.advance(30_000);
    expect(client.sessionSafeUntilMs).toBeGreaterThan(world.nowMs());
    end();
  });

  it('passes after a longer machine suspend, until a quorum confirms the session', async () => {
    const client = await connect();
    const end = client.keepSessionConfirmed();
    await world.advance(5_000);
    const safeMs = client.sessionSafeUntilMs - world.nowMs();
    expect(safeMs).toBeGreaterThan(5_000);
    one.react = () => 'ignore';
    const late = client.setData('/a', 'x');
    await settle();
    // On Linux, only the wall clock counts suspended time.
    world.wallAheadMs += 3_600_000;
    expect(client.sessionSafeUntilMs - world.nowMs()).toBeCloseTo(safeMs - 3_600_000);
    for (const connection of one.connections) connection.answer(one.received.at(-1)!, 0);
    await late;
    expect(client.sessionSafeUntilMs, 'what was decided before').toBeLessThan(world.nowMs());
    one.react = () => 'answer';
    await world.advance(5_000);
    expect(client.sessionSafeUntilMs).toBeGreaterThan(world.nowMs() + 5_000);
    end();
  });

  it('is not extended when the wall clock is set back', async () => {
    const client = await connect();
    const beforeMs = client.sessionSafeUntilMs;
    world.wallAheadMs -= 3_600_000;
    expect(client.sessionSafeUntilMs).toBe(beforeMs);
    world.wallAheadMs += 4_000;
    expect(client.sessionSafeUntilMs).toBe(beforeMs - 4_000);
  });

  it('allows for the ticks of an ensemble that grants short sessions', async () => {
    one.sessionTimeoutMs = 3_000;
    // The id of the server, and the epoch of the leader.
    one.sessionId = 2 ** 56;
    one.zxid = 2 ** 32;
    const [client, other] = [await connect(), await connect('one', { tickMs: 500 })];
    const openedMs = world.nowMs();
    for (let i = 1; i <= 16; i++) {
      await world.advance(125);
      await Promise.all([client.getData('/a'), other.getData('/a')]);
    }
    await Promise.all([client.setData('/a', 'x'), other.setData('/a', 'x')]);
    // Half a tick before the write, and a quarter of the timeout.
    expect(client.sessionSafeUntilMs).toBe(openedMs + 2_000 - 1_000 + 3_000);
    expect(other.sessionSafeUntilMs).toBe(openedMs + 2_000 - 750 + 3_000);
  });

  it('is preserved by switching servers early when one does not respond', async () => {
    const client = await connectForLong('one,two');
    const [first, second] = client.server?.host === 'one' ? [one, two] : [two, one];
    const end = client.keepSessionConfirmed();
    await world.advance(5_000);
    // The server is partitioned: it still answers reads and pings, but cannot commit.
    first.react = ({ opCode }) => (opCode === OpCode.multi ? 'ignore' : 'answer');
    let leastMs = Number.POSITIVE_INFINITY;
    for (let i = 0; i < 100; i++) {
      await world.advance(100);
      leastMs = Math.min(leastMs, client.sessionSafeUntilMs - world.nowMs());
    }
    expect(second.opCodes).toContain(OpCode.multi);
    expect(leastMs).toBeGreaterThan(2_500);
    end();
  });

  it("is kept on the only server by a caller's confirmations instead of the periodic ones", async () => {
    Object.assign(world, { hasOneServer: true });
    const client = await connectForLong();
    const end = client.keepSessionConfirmed();
    const writes = (): number => one.opCodes.filter((opCode) => opCode === OpCode.multi).length;
    for (let i = 0; i < 5; i++) await Promise.all([client.confirmSession(), world.advance(1_700)]);
    expect(writes()).toBe(5);
    await world.advance(200);
    expect(writes()).toBe(6);
    end();
  });

  it('runs out on the only server, which the client does not leave', async () => {
    Object.assign(world, { hasOneServer: true });
    const client = await connectForLong();
    const states = statesOf(client);
    const end = client.keepSessionConfirmed();
    one.react = ({ opCode }) => (opCode === OpCode.multi ? 'ignore' : 'answer');
    const safeUntilMs = client.sessionSafeUntilMs;
    await world.advance(6_000);
    expect(one.opCodes).toContain(OpCode.multi);
    expect(states).toEqual([]);
    expect(client.sessionSafeUntilMs).toBe(safeUntilMs);
    end();
  });

  it('does not blame the server when this process was paused', async () => {
    const client = await connectForLong();
    const states = statesOf(client);
    const end = client.keepSessionConfirmed();
    await world.advance(1_700);
    const asked = one.opCodes.filter((opCode) => opCode === OpCode.multi).length;
    expect(asked).toBe(1);
    world.stall(5_000);
    await world.advance(10_000);
    expect(states).toEqual([]);
    end();
  });

  it('ends with the session', () => {
    const safety = new SessionSafety();
    safety.onOpened(1_000, 4_000, 'new');
    expect(safety.untilMs).toBe(5_000);
    safety.onLost();
    expect(safety.untilMs).toBe(0);
    safety.onOpened(9_000, 4_000, 'resumed');
    expect(safety.untilMs).toBe(0);
  });

  it('keeps no more timestamps than it needs', () => {
    const safety = new SessionSafety();
    safety.onOpened(0, 1_000, 'new');
    for (let nowMs = 0; nowMs < 1_000_000; nowMs += 5) safety.onSent(nowMs);
    safety.onWriteAnswered(999_995);
    expect(safety.untilMs).toBeGreaterThan(999_995 + 1_000 - 250 - 50);
    expect(safety.untilMs).toBeLessThanOrEqual(999_995 + 1_000 - 250);
  });
});
