import { expect, it } from 'vitest';
import { TIMING } from '../../src/consensus/groups/warm-up/memory-node.ts';
import { VirtualTime } from '../../src/consensus/groups/warm-up/virtual-time.ts';
import { hostOf } from './memory-hosts.ts';

it('a node that keeps failing gets no groups to lead, until it has stayed up', () => {
  const time = new VirtualTime();
  const hosts = [1, 2, 3].map((id) => hostOf(id, time, [1, 2, 3], 6));
  const pass = (ms: number): void => {
    for (let passedMs = 0; passedMs < ms; passedMs += TIMING.tickMs) {
      for (const { node, groups } of hosts) for (const part of [node.driver, groups]) part.tick();
      time.pass(TIMING.tickMs);
    }
  };
  const link = (how: 'connect' | 'disconnect', one: number, other: number): void => {
    hosts[one]!.node[how](hosts[other]!.node);
    hosts[other]!.node[how](hosts[one]!.node);
  };
  const ledByThird = (): number =>
    [...hosts[2]!.groups.host.groups.values()].filter(({ driver }) => driver.core.role === 'leader')
      .length;
  const flap = (): number => {
    for (const peer of [0, 1]) link('disconnect', 2, peer);
    pass(3_000);
    for (const peer of [0, 1]) link('connect', 2, peer);
    pass(8_000);
    return ledByThird();
  };
  link('connect', 0, 1);
  for (const peer of [0, 1]) link('connect', 2, peer);
  pass(8_000);
  expect([ledByThird(), flap(), flap(), flap()]).toEqual([2, 2, 0, 0]);
  pass(30_000);
  expect(ledByThird()).toBe(2);
});
