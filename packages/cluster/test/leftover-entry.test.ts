import { MemoryLog, RaftNode } from '@bellwether/raft';
import { describe, expect, it } from 'vitest';
import { encodeClaim, type Claim } from '../src/consensus/history/claims.ts';
import { ClusterIdentity } from '../src/consensus/history/cluster-identity.ts';
import type { Transport } from '../src/shared/transport/transport.ts';
import type { PeerMessage } from '../src/shared/wire/peer-message.ts';
import { raftConfig } from './raft-config.ts';

const CONFIG = raftConfig(1, [1, 2, 3, 4, 5]);
const CANDIDATE = 3;
const EMPTY: Claim = { state: 'empty' };
const PROPOSED: Claim = { state: 'proposed', identity: { id: 'a1', origin: 'bootstrap' } };
const NAMED: Claim = { ...PROPOSED, state: 'named' };

/** Node 1, connected to the empty nodes 2 and 5. */
function emptyVoter() {
  const core = new RaftNode(CONFIG, new MemoryLog(), () => 0);
  const transport = { send: () => {} } as unknown as Transport;
  const logged: string[] = [];
  const identity = new ClusterIdentity({ id: 1, core, transport }, undefined, {
    store: { stored: undefined, write: () => {}, newId: () => 'b2' },
    onEvent: (text) => void logged.push(text),
    nowMs: () => 0,
    knowsDiskOf: () => false,
  });
  const meet = (peer: number, claim: Claim): void => identity.onConnected(peer, encodeClaim(claim));
  for (const peer of [2, 5]) meet(peer, EMPTY);
  const takes = (type: string): boolean =>
    identity.admits({ type, from: CANDIDATE, to: 1, term: 17 } as PeerMessage);
  return { identity, logged, meet, takes };
}

describe.each(['RequestPreVote', 'RequestVote'])('%s with a proposed identity', (type) => {
  it('is dropped while an initial voter may hold that history', () => {
    const { logged, meet, takes } = emptyVoter();
    meet(CANDIDATE, PROPOSED);
    expect([takes(type), takes(type)]).toEqual([false, false]);
    expect(logged).toEqual(['the first election waits for node 4, which may have data']);
    meet(4, NAMED);
    expect(takes(type)).toBe(false);
  });

  it('is accepted from a candidate that was seen empty', () => {
    const { identity, meet, takes } = emptyVoter();
    meet(CANDIDATE, EMPTY);
    identity.onDisconnected(CANDIDATE);
    meet(CANDIDATE, PROPOSED);
    expect(takes(type)).toBe(true);
  });

  it('is accepted when no initial voter has committed data', () => {
    const { meet, takes } = emptyVoter();
    meet(CANDIDATE, PROPOSED);
    meet(4, EMPTY);
    expect(takes(type)).toBe(true);
  });
});
