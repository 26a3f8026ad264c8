import { describe, expect, it } from 'vitest';
import type { LocalNode } from '../src/consensus/driver/local-node.ts';
import { SharedHold } from '../src/shared/leader-hold.ts';
import { Leases } from '../src/consensus/leases/leases.ts';
import type { LeaseMessage, VitalsMessage } from '../src/shared/wire/peer-message.ts';

const [HOLDER, LEADER, THIRD] = [1, 2, 3];
const TICK_MS = 50;

/** Three nodes. A message arrives in the same tick, unless its link is cut. */
function cluster(
  voters = [HOLDER, LEADER, THIRD],
  { isStrict = false, durationMs: leaseMs = 1_100 } = {},
) {
  let nowMs = 1;
  const cut = new Set<string>();
  const sent: LeaseMessage[] = [];
  /** The receivers of all renewals. */
  const asked: number[] = [];
  const hold = new SharedHold(undefined, () => nowMs);
  /** For each expiry: its term, and whether the holder still relied on the lease. */
  const expiries: [number, boolean][] = [];
  const period = (): number | undefined => {
    const state = hold.read();
    return state.end === undefined ? state.fencingToken : undefined;
  };
  const nodes = [HOLDER, LEADER, THIRD].map((id) => {
    const role = id === LEADER ? 'leader' : 'follower';
    const membership = { voters, votersOutgoing: [] as number[] };
    const core = {
      role,
      term: 1,
      leaderId: LEADER,
      membership,
      membershipIndex: 0,
      commitIndex: 0,
    };
    const send = (message: LeaseMessage): void => {
      sent.push(message);
      if (message.type === 'LeaseRenewal') asked.push(message.to);
    };
    const transport = { send };
    const repairs: { outage?: 'diskFull' } = {};
    const leases = new Leases(
      { id, core, transport, repairs } as unknown as LocalNode,
      {
        post: (it) =>
          it.type === 'leaseExpired' &&
          it.key === 7 &&
          expiries.push([it.term, period() !== undefined]),
      },
      () => nowMs,
    );
    return { core, leases, repairs };
  });
  const node = (id: number) => nodes[id - 1]!;
  const run = (durationMs: number): void => {
    for (const endMs = nowMs + durationMs; nowMs < endMs; nowMs += TICK_MS) {
      for (const { leases } of nodes) leases.tick();
      for (let it = sent.shift(); it !== undefined; it = sent.shift()) {
        if (!cut.has(`${it.from}>${it.to}`)) nodes[it.to - 1]?.leases.onMessage(it);
      }
    }
  };
  const drop = (a: number, b: number): void => void cut.add(`${a}>${b}`).add(`${b}>${a}`);
  /** Only the peers see their connections close. */
  const reject = (...peers: number[]): void => {
    for (const peer of peers) {
      drop(HOLDER, peer);
      node(peer).leases.onDisconnected(HOLDER);
    }
  };
  const silence = (): void => [LEADER, THIRD].forEach((peer) => drop(HOLDER, peer));
  /** The holder does not learn of it. */
  const changeVoters = (next: number[], votersOutgoing: number[] = []): void => {
    for (const { core, leases } of [node(LEADER), node(THIRD)]) {
      core.membership = { voters: next, votersOutgoing };
      leases.checkMembership();
    }
  };
  const request = { key: 7, durationMs: leaseMs, memory: hold.memory };
  node(HOLDER).leases.own.onRequest({ ...request, silenceMs: isStrict ? 0 : Infinity });
  for (const id of isStrict ? [LEADER, THIRD] : []) {
    const { memory } = new SharedHold(undefined, () => nowMs);
    node(id).leases.own.onRequest({ key: id, durationMs: leaseMs, memory, silenceMs: 0 });
  }
  run(2_000);
  const heal = (): void => cut.clear();
  return { node, run, drop, reject, silence, changeVoters, heal, period, expiries, asked };
}

describe('a lease', () => {
  it('expires once, soon after its holder has stopped relying on it', () => {
    const { run, reject, expiries } = cluster();
    reject(LEADER, THIRD);
    run(1_300);
    expect(expiries).toEqual([[1, false]]);
    run(5_000);
    expect(expiries).toHaveLength(1);
  });

  it.each([
    [true, [[1, false]]],
    [false, []],
  ])("ends with the room in its holder's log, if it is strict: %s", (isStrict, expected) => {
    const { node, run, expiries } = cluster(undefined, { isStrict });
    node(HOLDER).repairs.outage = 'diskFull';
    run(1_300);
    expect(expiries).toEqual(expected);
  });

  it('is renewed with a voter that it does not need only once a second', () => {
    const { run, asked } = cluster();
    asked.length = 0;
    run(3_000);
    expect([LEADER, THIRD].map((id) => asked.filter((to) => to === id).length)).toEqual([15, 3]);
  });

  it('turns to that voter one tick after the leader has failed to answer, and stays with both', () => {
    const { run, drop, asked } = cluster();
    run(200);
    drop(HOLDER, LEADER);
    asked.length = 0;
    run(2 * TICK_MS);
    expect(asked.splice(0)).toEqual([LEADER, THIRD]);
    run(3 * TICK_MS);
    expect(asked).toEqual([LEADER, THIRD]);
  });

  it('is renewed with a heartbeat that is due, and without it one tick later', () => {
    const { node, run, asked } = cluster();
    const { own } = node(HOLDER).leases;
    asked.length = 0;
    own.onBeat();
    expect(asked.splice(0)).toContain(LEADER);
    run(100);
    own.onBeat();
    run(150);
    expect(asked).toEqual([]);
    run(TICK_MS);
    expect(asked).toEqual([LEADER]);
  });

  it('lasts without the leader, who cannot end it alone', () => {
    const { run, reject, period, expiries } = cluster();
    reject(LEADER);
    run(10_000);
    expect([period(), expiries]).toEqual([1, []]);
  });

  it('does not expire while the holder is only silent, and then has a new period', () => {
    const { run, drop, heal, period, expiries } = cluster();
    for (const peer of [LEADER, THIRD]) drop(HOLDER, peer);
    run(4_000);
    heal();
    run(300);
    expect([period(), expiries]).toEqual([2, []]);
  });

  it('has no new period while its expiry may still commit', () => {
    const { node, run, reject, heal, period } = cluster();
    reject(LEADER, THIRD);
    run(1_300);
    heal();
    run(3_000);
    expect(period()).toBeUndefined();
    for (const id of [HOLDER, LEADER, THIRD]) node(id).core.term = 2;
    run(300);
    expect(period()).toBe(2);
  });

  it('is not confirmed as expired to a leader of an earlier term', () => {
    const { node, run, reject, expiries } = cluster();
    node(THIRD).core.term = 2;
    reject(LEADER, THIRD);
    run(5_000);
    expect(expiries).toEqual([]);
  });

  it('is neither renewed nor ended early by voters of another membership', () => {
    const { node, run, reject, expiries } = cluster();
    reject(LEADER);
    run(2_000);
    node(LEADER).core.membership = { voters: [LEADER], votersOutgoing: [] };
    node(THIRD).core.membership = node(LEADER).core.membership;
    run(3_000);
    expect(expiries).toEqual([[1, false]]);
  });

  it('lasts through changes of the voters that its holder learns of first', () => {
    const { node, run, period } = cluster();
    for (let added = 4; added < 40; added++) {
      for (const id of [HOLDER, LEADER]) {
        node(id).core.membership = { voters: [HOLDER, LEADER, added], votersOutgoing: [] };
        node(id).leases.checkMembership();
        if (id === HOLDER) run(TICK_MS);
      }
    }
    expect(period()).toBe(1);
  });

  it('of one of two voters needs no renewal until a third is added', () => {
    const { node, run, reject, period, expiries } = cluster([HOLDER, LEADER]);
    reject(LEADER, THIRD);
    run(10_000);
    expect([period(), expiries]).toEqual([1, []]);
    const { core, leases } = node(HOLDER);
    core.membership = { voters: [HOLDER, LEADER, THIRD], votersOutgoing: [HOLDER, LEADER] };
    leases.own.checkMembership();
    run(1_100);
    expect(period()).toBeUndefined();
  });

  it('counts a voter of a release without leases for as long as it is heard', () => {
    const { node, run, drop, period } = cluster();
    for (const peer of [LEADER, THIRD]) drop(HOLDER, peer);
    for (let second = 0; second < 5; second++) {
      node(HOLDER).leases.onMessage({ type: 'Vitals', from: THIRD } as VitalsMessage);
      run(1_000);
    }
    expect(period()).toBe(1);
    run(2_000);
    expect(period()).toBeUndefined();
  });
});

describe('a strict lease', () => {
  const ALL = [HOLDER, LEADER, THIRD];
  const STRICT = { isStrict: true, durationMs: 6_000 };

  it.for([
    { role: 'voter', voters: ALL },
    { role: 'learner', voters: [LEADER, THIRD] },
    { role: 'learner of one voter', voters: [LEADER] },
  ])('of a $role outlasts a short silence, and expires after a long one', ({ voters }) => {
    const { run, silence, heal, period, expiries } = cluster(voters, STRICT);
    silence();
    run(5_000);
    heal();
    run(10_000);
    expect([period(), expiries]).toEqual([1, []]);
    silence();
    run(6_500);
    expect(expiries).toEqual([[1, false]]);
  });

  it('lasts while only the leader does not hear its holder', () => {
    const { run, drop, period, expiries } = cluster(ALL, STRICT);
    drop(HOLDER, LEADER);
    run(20_000);
    expect([period(), expiries]).toEqual([1, []]);
  });

  it('of one of two voters never expires', () => {
    const { run, silence, period, expiries } = cluster([HOLDER, LEADER], STRICT);
    silence();
    run(20_000);
    expect([period(), expiries]).toEqual([1, []]);
  });

  it('expires on time under a new leader', () => {
    const { node, run, silence, expiries } = cluster(ALL, STRICT);
    silence();
    run(3_000);
    Object.assign(node(LEADER).core, { term: 2, role: 'follower', leaderId: THIRD });
    Object.assign(node(THIRD).core, { term: 2, role: 'leader', leaderId: THIRD });
    run(3_500);
    expect(expiries).toEqual([[2, false]]);
  });

  it('expires on time although its holder loses its vote meanwhile', () => {
    const { run, silence, changeVoters, expiries } = cluster(ALL, STRICT);
    run(5_000);
    silence();
    run(5_000);
    changeVoters([LEADER, THIRD], ALL);
    changeVoters([LEADER, THIRD]);
    run(1_500);
    expect(expiries).toEqual([[1, false]]);
  });

  it('is not ended by new voters while an earlier one may have renewed it', () => {
    const { run, drop, changeVoters, period, expiries } = cluster(ALL, STRICT);
    drop(HOLDER, LEADER);
    run(10_000);
    changeVoters([LEADER], ALL);
    changeVoters([LEADER]);
    run(5_000);
    expect([period(), expiries]).toEqual([1, []]);
    run(1_500);
    expect(expiries).toEqual([[1, false]]);
  });

  it('gets a whole wait from a leader that has learned of new voters as a follower', () => {
    const { node, run, silence, changeVoters, expiries } = cluster(ALL, STRICT);
    silence();
    run(5_000);
    changeVoters([LEADER, THIRD]);
    Object.assign(node(LEADER).core, { term: 2, role: 'follower', leaderId: THIRD });
    Object.assign(node(THIRD).core, { term: 2, role: 'leader', leaderId: THIRD });
    run(6_000);
    expect(expiries).toEqual([]);
    run(500);
    expect(expiries).toEqual([[2, false]]);
  });

  it('is asked about again soon if the question is lost', () => {
    const { run, drop, silence, heal, expiries } = cluster(ALL, STRICT);
    silence();
    run(6_000);
    drop(LEADER, THIRD);
    run(500);
    heal();
    silence();
    expect(expiries).toEqual([]);
    run(1_300);
    expect(expiries).toEqual([[1, false]]);
  });
});
