import { describe, expect, it, vi } from 'vitest';
import { StatusPace } from '../../src/consensus/channel/status-pace.ts';
import { readNotice, writeNotice } from '../../src/consensus/groups/notices.ts';
import { TIMING } from '../../src/consensus/groups/warm-up/memory-node.ts';
import { VirtualTime } from '../../src/consensus/groups/warm-up/virtual-time.ts';
import { ByteWriter } from '../../src/shared/wire/bytes.ts';
import { hostOf } from './memory-hosts.ts';

/** One voter and two learners, with one named group. */
function cluster() {
  const time = new VirtualTime();
  const start = (id: number) => hostOf(id, time, [1, 2, 3], 1, [2, 3]);
  const hosts = [start(1), start(2), start(3)] as const;
  const pass = (ticks: number, running = hosts.slice()): void => {
    for (let tick = 0; tick < ticks; tick += 1) {
      for (const { node, groups } of running) for (const part of [node.driver, groups]) part.tick();
      time.pass(TIMING.tickMs);
    }
  };
  for (const one of hosts)
    for (const other of hosts) if (one !== other) one.node.connect(other.node);
  pass(300);
  const [voter, learner, other] = hosts;
  return { voter, learner, other, pass, peer: learner.groups.host.peers.get(other.id)! };
}

describe('two learners', () => {
  it('exchange no beats, and still notice silence', () => {
    const { voter, learner, other, pass, peer } = cluster();
    const spies = [peer, voter.groups.host.peers.get(other.id)!].map((it) =>
      vi.spyOn(it, 'onBeat'),
    );
    pass(500);
    expect(spies.map(({ mock }) => mock.calls.length)).toEqual([0, 100]);
    expect(peer.fault).toBeUndefined();
    pass(100, [voter, learner]);
    expect(peer.fault).toBe('silence');
    pass(50);
    expect(peer.fault).toBeUndefined();
  });

  it('resume them when one gets a vote in a group', () => {
    const { voter, learner, other, pass, peer } = cluster();
    const group = voter.groups.host.groups.get(1)!;
    const members = group.driver.membership.members!.members.map((it) =>
      it.id === other.id ? { ...it, role: 'voter' as const } : it,
    );
    group.moveTo({ members, version: 1 });
    pass(500);
    expect(peer.beat?.part).toBe('voter');
    expect(other.groups.host.peers.get(learner.id)!.beat?.part).toBe('learner');
  });

  it('send each other no more vitals without a leader', () => {
    const { learner, other, pass } = cluster();
    pass(200, [learner, other]);
    for (const { node } of [learner, other]) node.driver.onDisconnected(1);
    const onMessage = vi.spyOn(learner.node.driver, 'onMessage');
    pass(100, [learner, other]);
    const vitals = onMessage.mock.calls.filter(
      ([it]) => it.type === 'Vitals' && it.from === other.id,
    );
    expect(vitals).toHaveLength(5);
  });

  it("do not pass their services' routine messages to each other", () => {
    const { voter, learner } = cluster();
    const receiversOf = ({ node: { driver } }: typeof voter): number[] => {
      const send = vi.spyOn(driver.transport, 'send');
      driver.onRequest({ type: 'serviceMessage', to: 'neighbours', bytes: Uint8Array.of(7) });
      return send.mock.calls.map(([{ to }]) => to);
    };
    expect([voter, learner].map(receiversOf)).toEqual([[2, 3], [1]]);
  });

  it('take a peer of an earlier release for a voter', () => {
    const writer = new ByteWriter();
    writeNotice(writer, cluster().peer.beat!);
    expect(readNotice(writer.view())).toMatchObject({ part: 'paused' });
    expect(readNotice(writer.view().subarray(0, -1))).toMatchObject({ part: 'voter' });
  });
});

it('only an idle follower without groups skips status reports, until it has news', () => {
  const { voter, learner, other, pass } = cluster();
  const paceOf = ({ node }: typeof voter) =>
    new StatusPace(node.driver, { ...TIMING, restsWhenIdle: true });
  const perSecond = (pace: StatusPace, groups = 0): number =>
    Array.from({ length: 25 }, () => pace.isDue(groups))
      .slice(-5)
      .filter(Boolean).length;
  const pace = paceOf(learner);
  expect([perSecond(paceOf(voter)), perSecond(pace, 1), perSecond(pace)]).toEqual([5, 5, 1]);
  learner.node.disconnect(other.node);
  pass(1);
  expect([pace.isDue(0), pace.isDue(0)]).toEqual([true, true]);
});
