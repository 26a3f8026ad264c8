import { MemoryLog, RaftNode } from '@bellwether/raft';
import { describe, expect, it } from 'vitest';
import { decodeHistoryPayload, type Report } from '../src/consensus/history/history-message.ts';
import { Rejoin } from '../src/consensus/history/rejoin.ts';
import { LIMITS } from '../src/shared/limits.ts';
import type { Transport } from '../src/shared/transport/transport.ts';
import type { HistoryMessage } from '../src/shared/wire/peer-message.ts';
import { raftConfig } from './raft-config.ts';

const MEMBERSHIP = { voters: [1, 2, 3], votersOutgoing: [], learners: [] };
const CONFIG = raftConfig(1, MEMBERSHIP.voters);
const FOLLOWER: Omit<Report, 'round'> = {
  kind: 'report',
  term: 17,
  isLeader: false,
  last: { index: 10, term: 17 },
  commit: 10,
  hasHistory: true,
  isEstablished: true,
  hasAmnesia: false,
  ...MEMBERSHIP,
};

function emptyNode(claimDisk = () => true) {
  const core = new RaftNode(CONFIG, new MemoryLog(), () => 0);
  const sent: HistoryMessage[] = [];
  const events: (string | undefined)[] = [];
  const transport = { send: (message: HistoryMessage) => void sent.push(message) };
  const rejoin = new Rejoin(
    { id: 1, core, transport: transport as unknown as Transport },
    {
      bootstrap: 'majority',
      hasTerm: false,
      incarnation: 1,
      wallMs: () => 0,
      isLegacy: () => false,
      isOutdated: false,
      adoptFrom: () => true,
      claimDisk,
      onCopied: () => undefined,
      onEvent: (_, note) => void events.push(note?.event),
    },
  );
  const tick = (count: number): void => {
    for (let at = 0; at < count; at += 1) rejoin.tick();
  };
  return { core, rejoin, sent, events, tick };
}

/** Node 1 with an empty disk, once two followers have answered all of its inquiries. */
function rejoinAmongFollowers(claimDisk = () => true) {
  const node = emptyNode(claimDisk);
  const { rejoin, sent } = node;
  for (const peer of [2, 3]) rejoin.onConnected(peer);
  for (let message = sent.shift(); message !== undefined; message = sent.shift()) {
    const word = decodeHistoryPayload(message.bytes);
    if (word?.kind === 'inquiry') rejoin.onReport(message.to, { ...FOLLOWER, round: word.round });
  }
  return node;
}

describe('an empty node whose peers elect no leader', () => {
  it('reports that it is blocked, and names the command to run', () => {
    const { rejoin, events, tick } = rejoinAmongFollowers();
    tick(LIMITS.repairLeaderlessTicks - 1);
    expect(rejoin.status).toMatchObject({ phase: 'copying', targetIndex: 10 });
    tick(1);
    expect(rejoin.status?.phase).toBe('blocked');
    expect(rejoin.status?.message).toContain('bellwether recover');
    expect(events).toEqual(['repairProgress', 'repairBlocked']);
  });

  it('resumes when a leader appears', () => {
    const { core, rejoin, tick } = rejoinAmongFollowers();
    tick(LIMITS.repairLeaderlessTicks);
    core.state.leaderId = 2;
    tick(1);
    expect(rejoin.status?.phase).toBe('copying');
  });
});

describe('an empty node whose new disk identity cannot be stored', () => {
  it('names that cause until a peer is missing', () => {
    const { rejoin } = rejoinAmongFollowers(() => false);
    expect(rejoin.status?.phase).toBe('waiting');
    expect(rejoin.status?.message).toContain('full or cannot be written');
    rejoin.onDisconnected(3);
    expect(rejoin.status?.message).toContain('an answer from node 3');
  });
});

describe('an empty node that a peer refuses as a non-member', () => {
  it('leaves a first election that has begun, and does not return to it', () => {
    const { core, rejoin, events, tick } = emptyNode();
    tick(2 * CONFIG.electionTicksMin);
    expect(rejoin.isAsking).toBe(false);
    rejoin.onExcluded(2);
    rejoin.onExcluded(2);
    tick(10 * CONFIG.electionTicksMin);
    expect(core.state.amnesia).toEqual({ floor: undefined });
    expect(rejoin.excludedBy).toBe(2);
    expect(events).toEqual(['notAdded']);
  });
});
