import { describe, expect, it } from 'vitest';
import {
  addressText,
  type Announcement,
  type ProbeResult,
} from '../../src/service/formation/announcement.ts';
import { firstStep } from '../../src/service/formation/bootstrap.ts';
import type { FormationSettings } from '../../src/service/formation/environment.ts';
import { PeerTable } from '../../src/service/formation/peer-table.ts';
import {
  considerRestart,
  isRestartNear,
  type Leaderless,
} from '../../src/service/formation/restart.ts';
import { Survivors } from '../../src/service/formation/survivors.ts';

const IDS = Array.from({ length: 30 }, (_, index) => index + 1);
const at = (id: number) => ({ host: 'host', port: 7_400 + id });

function announcement(id: number, rest: Partial<Announcement> = {}): Announcement {
  const flags = { isRunning: true, isLeaving: false, isClosing: false };
  return { ...at(id), ...flags, id, name: 'app', peers: [], appliedIndex: 0, ...rest };
}

/** One of thirty replicas. */
function replica(id: number, answer: (id: number) => ProbeResult = announcement) {
  const settings: FormationSettings = {
    name: 'app',
    address: at(id),
    isDynamic: false,
    isDurable: false,
    expectedReplicas: IDS.length,
    maxVoters: 5,
    recoverAfterMs: 5_000,
  };
  const clock = { nowMs: 0 };
  const probed: number[] = [];
  const table = new PeerTable({
    settings,
    nowMs: () => clock.nowMs,
    announce: () => announcement(id),
    environment: {
      lookUp: (onDone) => onDone(IDS.map(at)),
      probe({ port }, _request, onDone) {
        probed.push(port - 7_400);
        onDone(answer(port - 7_400));
      },
    },
  });
  /** Returns the replicas that it has probed. */
  const search = (durationMs: number, unlinked: readonly number[] = []): number[] => {
    const linked = new Set(
      IDS.filter((peer) => !unlinked.includes(peer))
        .map(at)
        .map(addressText),
    );
    for (const endMs = clock.nowMs + durationMs; clock.nowMs < endMs; clock.nowMs += 50)
      table.searchInTurn(400, linked);
    return probed.splice(0);
  };
  return { settings, table, clock, search };
}

describe('a search in turn', () => {
  it('probes one replica a second, and each before any again', () => {
    expect(replica(1).search(30_000)).toEqual([...IDS.slice(1), 2]);
  });

  it('begins at another replica on each', () => {
    expect(new Set(IDS.flatMap((id) => replica(id).search(1_000))).size).toBe(IDS.length);
  });

  it('probes an unconnected address at once, but repeats that only if it costs no handshake', () => {
    const { search } = replica(1, (id) => (id === 20 ? 'vacant' : 'silent'));
    expect(search(2_000, [10, 20])).toEqual([10, 20, 2, 20, 20, 3, 20, 20]);
  });

  it('keeps probing an unconnected leader that another replica names', () => {
    const leader = { id: 10, ...at(10) };
    const { search } = replica(1, (id) => (id === 10 ? 'silent' : announcement(id, { leader })));
    expect(search(3_000, [10])).toEqual([10, 2, 10, 3, 10, 4]);
  });

  it('forgets an outcome that it does not renew', () => {
    const { search, table } = replica(1);
    search(5_000);
    expect([2, 5].map((id) => table.at(at(id))?.outcome)).toEqual([undefined, 'answered']);
  });

  it('allows no bootstrap until all have been probed again', () => {
    const { search, table, settings, clock } = replica(1);
    const step = (): string => firstStep({ id: 1, settings, table, nowMs: clock.nowMs }).kind;
    search(2_000, IDS);
    expect(step()).toBe('wait');
    table.search(400);
    expect(step()).toBe('bootstrap');
  });

  it.for([
    { newest: 1, reason: 'there was no leader for 5000 ms' },
    { newest: 25, reason: undefined },
  ])('lets only replica $newest, which has the newest state, restart', ({ newest, reason }) => {
    const survivor = (id: number): Announcement =>
      announcement(id, { cluster: { id: 'c', replaces: [] }, appliedIndex: id === newest ? 2 : 1 });
    const { search, table, settings } = replica(1, survivor);
    const situation = (): Leaderless => ({
      settings,
      witness: undefined,
      survivors: new Survivors(settings, table, 0),
      own: survivor(1),
      hasCaughtUp: true,
      hasProbedAll: table.isComplete,
      leaderlessMs: 6_000,
      nowMs: 6_000,
    });
    search(6_000);
    expect([isRestartNear(situation()), considerRestart(situation())]).toEqual([true, {}]);
    table.search(400);
    expect(considerRestart(situation()).reason).toBe(reason);
  });
});
