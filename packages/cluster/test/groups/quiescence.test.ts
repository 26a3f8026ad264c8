import { NO_NODE } from '@bellwether/raft';
import { expect, it } from 'vitest';
import { TIMING } from '../../src/consensus/groups/warm-up/memory-node.ts';
import { VirtualTime } from '../../src/consensus/groups/warm-up/virtual-time.ts';
import { hostOf } from './memory-hosts.ts';

it('a group that loses its quorum tells its service before it becomes quiescent', () => {
  const time = new VirtualTime();
  const hosts = [hostOf(1, time), hostOf(2, time)] as const;
  const pass = (ticks: number): void => {
    for (let tick = 0; tick < ticks; tick += 1) {
      for (const { node, groups } of hosts) for (const part of [node.driver, groups]) part.tick();
      time.pass(TIMING.tickMs);
    }
  };
  const link = (how: 'connect' | 'disconnect'): void => {
    hosts[0].node[how](hosts[1].node);
    hosts[1].node[how](hosts[0].node);
  };
  link('connect');
  pass(300);
  const follower = hosts.find(({ id, told }) => told.leaderId !== id)!;
  expect(follower.told.leaderId).not.toBe(NO_NODE);
  // The tick is due when the connection closes, so it runs before the work that the loss causes.
  follower.groups.tick();
  link('disconnect');
  pass(300);
  expect(follower.told.leaderId).toBe(NO_NODE);
});
