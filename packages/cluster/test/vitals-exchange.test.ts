import { NO_NODE, type NodeId } from '@bellwether/raft';
import { describe, expect, it } from 'vitest';
import { VitalsExchange } from '../src/consensus/driver/vitals-exchange.ts';
import { DETECTOR_LIMITS, silenceBoundsFor } from '../src/shared/detection/limits.ts';
import type { PeerMessage } from '../src/shared/wire/peer-message.ts';
import { vitals } from './detection/vitals.ts';

/** Node 3, beside the voters 1 and 2 and the learners 4 and 5, which agree to every rest. */
function learner(restsWhenIdle = true) {
  const receivers: NodeId[] = [];
  const links = new Map([2, 3, 4, 5].map((id) => [id, undefined]));
  const membership = { voters: [1, 2], votersOutgoing: [], learners: [3, 4, 5] };
  const owner = {
    id: 3,
    nowMs: 0,
    vitals: vitals({}),
    core: { leaderId: 1, membership },
    standings: { standingOf: (id: NodeId) => (id === 1 ? { links } : undefined) },
    transport: {
      send: ({ to }: PeerMessage) => receivers.push(to),
      isConnected: (id: NodeId) => links.has(id),
      allowRest: (_: NodeId, isAllowed: boolean) => isAllowed,
    },
  };
  const timing = { tickMs: 50, ...silenceBoundsFor(100), restsWhenIdle };
  const exchange = new VitalsExchange(owner as never, 2, timing);
  /** Returns the receiver of each message in the next second. */
  const pass = (): NodeId[] => {
    receivers.length = 0;
    owner.nowMs += 1_000;
    for (let tick = 0; tick < DETECTOR_LIMITS.vitalsTicks; tick += 1) exchange.tick();
    return receivers.toSorted((a, b) => a - b);
  };
  pass();
  return {
    exchange,
    core: owner.core,
    links,
    pass,
    silentMs: (id: NodeId) => exchange.silentMs(id, owner.nowMs),
  };
}

describe('a learner', () => {
  it("takes the leader's word for another, until the leader no longer hears that", () => {
    const { links, pass, silentMs } = learner();
    expect(pass()).toEqual([1, 2]);
    links.delete(5);
    expect(pass()).toEqual([1, 2, 5]);
    expect([4, 5].map(silentMs)).toEqual([0, 1_000]);
  });

  it('sends to all in an outage, but not in a failover', () => {
    const { core, pass } = learner();
    core.leaderId = NO_NODE;
    expect([pass(), pass()]).toEqual([
      [1, 2],
      [1, 2, 4, 5],
    ]);
  });

  it('sends to all once it votes', () => {
    const { core, pass } = learner();
    core.membership = { ...core.membership, voters: [1, 2, 3], learners: [4, 5] };
    expect(pass()).toEqual([1, 2, 4, 5]);
  });

  it('sends more often in an election once it votes, but only to the voters', () => {
    const { core, pass } = learner();
    core.membership = { ...core.membership, voters: [1, 2, 3], learners: [4, 5] };
    core.leaderId = NO_NODE;
    const receivers = pass();
    expect([1, 4].map((id) => receivers.filter((to) => to === id).length)).toEqual([10, 1]);
  });

  it('forgets a former member that has disconnected', () => {
    const { exchange, core, links, silentMs } = learner();
    core.membership = { ...core.membership, learners: [3, 6] };
    links.delete(5);
    exchange.onVitals({ from: 6, vitals: vitals({}) } as never, 1_000);
    expect([4, 5, 6].map(silentMs)).toEqual([0, undefined, 0]);
  });

  it('sends to all on a server', () => {
    expect(learner(false).pass()).toEqual([1, 2, 4, 5]);
  });
});
