/* Tests the session expiry check on correct and faulty clusters. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { Leadership } from '@bellwether/cluster';
import { RandomSource, World } from '../src/index.ts';
import { KeptSessions, type KeepingNode } from '../src/zookeeper/kept-sessions.ts';

const SESSION = 7;
const TIMEOUT_MS = 1_000;
const FOLLOWER = 1;
const LEADER = 2;
const TERM = 3;

/** A follower and the leader of one term, with accurate clocks. */
class Stage {
  readonly world = new World(new RandomSource(1));
  readonly kept: KeptSessions;
  isConnected = true;
  term = TERM;
  linkDisturbedMs = -Infinity;
  leadership: Leadership = { role: 'leader', term: TERM, leaderId: LEADER, isServing: true };
  #followerProcess: object = {};

  constructor() {
    const nodes = [this.#node(FOLLOWER), this.#node(LEADER)];
    const { world } = this;
    const linkDisturbedMs = (): number => this.linkDisturbedMs;
    const disturbances = { nowMs: 0, nodeDisturbedMs: () => -Infinity, linkDisturbedMs };
    this.kept = new KeptSessions({ world, nodes, disturbances });
    this.kept.onLeadership(LEADER, this.leadership);
    this.pass(2 * TIMEOUT_MS);
  }

  pass(ms: number): void {
    this.world.run(this.world.nowMs + ms);
  }

  restartFollower(): void {
    this.#followerProcess = {};
  }

  /** Breaks the follower's connection to the leader, which loses everything in flight. */
  breakLink(forMs: number): void {
    this.isConnected = false;
    this.linkDisturbedMs = Infinity;
    this.pass(forMs);
    this.isConnected = true;
    this.linkDisturbedMs = this.world.nowMs;
  }

  decide(): void {
    this.kept.onDecided(LEADER, { sessionId: SESSION, term: TERM }, this.leadership);
  }

  apply(): void {
    const entry = { index: 20, term: TERM, origin: LEADER };
    this.kept.onExpired({ sessionId: SESSION, term: TERM }, entry, TIMEOUT_MS);
  }

  expire(): void {
    this.decide();
    this.apply();
  }

  #node(id: number): KeepingNode {
    const nowMs = (): number => this.world.nowMs;
    const isConnected = (): boolean => this.isConnected;
    const core = { leaderId: LEADER, term: TERM };
    const follower: Leadership = { ...this.leadership, role: 'follower' };
    Object.defineProperty(core, 'term', { get: () => this.term });
    const leadershipNow = (): Leadership => (id === LEADER ? this.leadership : follower);
    const idNow = (): object => (id === FOLLOWER ? this.#followerProcess : core);
    const host = {
      get leadership() {
        return leadershipNow();
      },
    };
    const process = {
      get id() {
        return idNow();
      },
      driver: { core, transport: { isConnected } },
      host,
    };
    return { id, clock: { nowMs }, process };
  }
}

describe('a session', () => {
  let stage: Stage;
  beforeEach(() => {
    stage = new Stage();
  });

  it.each([FOLLOWER, LEADER])(
    'may expire if node %i has not heard from it for its timeout',
    (id) => {
      stage.kept.onHeard(SESSION, id);
      stage.pass(TIMEOUT_MS);
      stage.expire();
      expect(stage.kept.expired).toBe(1);
    },
  );

  it.each([FOLLOWER, LEADER])('must not expire if node %i has just heard from it', (id) => {
    stage.kept.onHeard(SESSION, id);
    stage.pass(TIMEOUT_MS - 1);
    expect(() => stage.expire()).toThrow('its client was heard 999 ms before');
  });

  it('may expire while the touch is in flight to the leader', () => {
    stage.kept.onHeard(SESSION, FOLLOWER);
    stage.pass(50);
    stage.decide();
    stage.pass(600);
    stage.apply();
  });

  it('may expire while the follower cannot report the touch', () => {
    stage.kept.onHeard(SESSION, FOLLOWER);
    stage.breakLink(TIMEOUT_MS - 200);
    stage.expire();
  });

  it('must not expire if a lost report could have been resent', () => {
    stage.kept.onHeard(SESSION, FOLLOWER);
    stage.breakLink(300);
    stage.pass(500);
    expect(() => stage.expire()).toThrow('its client was heard 800 ms before');
  });

  it('may expire if the node that heard from it has restarted', () => {
    stage.kept.onHeard(SESSION, FOLLOWER);
    stage.restartFollower();
    stage.pass(TIMEOUT_MS - 200);
    stage.expire();
  });

  it('may expire if the node that heard from it has moved to another term', () => {
    stage.kept.onHeard(SESSION, FOLLOWER);
    stage.term = TERM + 1;
    stage.pass(TIMEOUT_MS - 200);
    stage.expire();
  });

  it('must not be expired by a node that has led for less than its timeout', () => {
    const young = { ...stage.leadership, term: TERM + 1 };
    stage.kept.onLeadership(LEADER, young);
    stage.pass(TIMEOUT_MS - 200);
    stage.kept.onDecided(LEADER, { sessionId: SESSION, term: TERM + 1 }, young);
    const entry = { index: 20, term: TERM + 1, origin: LEADER };
    const expiry = { sessionId: SESSION, term: TERM + 1 };
    expect(() => stage.kept.onExpired(expiry, entry, TIMEOUT_MS)).toThrow('had led for 800 ms');
  });

  it('must not be expired by a node that did not lead the term', () => {
    stage.leadership = { ...stage.leadership, role: 'follower' };
    expect(() => stage.expire()).toThrow('decided it as follower of term 3');
  });
});
