import { NO_NODE, type NodeId } from '@bellwether/raft';
import { MemoryFileSystem, SharedLog } from '@bellwether/storage';
import { expect, it } from 'vitest';
import { readToService } from '../../src/channel/channel-frames.ts';
import { Bundle, forEachItem, THE_NODE } from '../../src/groups/bundle.ts';
import { RunningGroups } from '../../src/groups/consensus/running-groups.ts';
import { writeControl } from '../../src/groups/control-messages.ts';
import { LOG_BYTES, MemoryNode, TIMING } from '../../src/groups/warm-up/memory-node.ts';
import { VirtualTime } from '../../src/groups/warm-up/virtual-time.ts';
import { memberOf } from '../../src/membership/initial-membership.ts';
import type { ToService } from '../../src/messages.ts';

const GROUP = 1;
const members = [1, 2].map((id) => memberOf({ id, host: 'memory', port: id }));

/** A node with one named group. `leaderId` is what the group's service was last told. */
function hostOf(id: NodeId, time: VirtualTime) {
  const told = { leaderId: NO_NODE };
  const post = (bundle: ToService): void => {
    if (bundle.type !== 'groups') return;
    forEachItem(bundle.bytes, (group, body) => {
      const message = group === GROUP ? readToService(body) : undefined;
      if (message?.type === 'leadership') told.leaderId = message.leadership.leaderId;
    });
  };
  const fileSystem = new MemoryFileSystem(time.later);
  const place = { fileSystem, directory: 'memory', clusterId: 'memory', nodeId: id };
  let groups!: RunningGroups;
  const node = new MemoryNode(id, members, time, (defaultGroup, connect) => {
    const shared = { id, timing: TIMING, clock: time.clock, random: () => 0.5, post, connect };
    groups = new RunningGroups({
      ...shared,
      defaultGroup,
      handler: defaultGroup,
      openLog: (events) => new SharedLog({ ...place, ...events, limits: LOG_BYTES }),
    });
    return groups.host.transport;
  });
  const orders = new Bundle((bytes) => groups.take(bytes.slice()), Boolean);
  const settings = { members, start: 'founds', incarnation: id } as const;
  orders.add(THE_NODE, writeControl, { type: 'open', group: GROUP, settings });
  orders.flush();
  return { id, node, groups, told };
}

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
