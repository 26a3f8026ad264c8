import { NO_NODE, type NodeId } from '@bellwether/raft';
import { MemoryFileSystem, SharedLog } from '@bellwether/storage';
import { readToService } from '../../src/shared/channel/channel-frames.ts';
import { Bundle, forEachItem, THE_NODE } from '../../src/shared/groups/bundle.ts';
import { RunningGroups } from '../../src/consensus/groups/running-groups.ts';
import { writeControl } from '../../src/shared/groups/control-messages.ts';
import { LOG_BYTES, MemoryNode, TIMING } from '../../src/consensus/groups/warm-up/memory-node.ts';
import type { VirtualTime } from '../../src/consensus/groups/warm-up/virtual-time.ts';
import { memberOf } from '../../src/shared/membership/initial-membership.ts';
import type { ToService } from '../../src/shared/messages.ts';

const GROUP = 1;

/** A node with named groups. `leaderId` is what the first group's service was last told. */
export function hostOf(
  id: NodeId,
  time: VirtualTime,
  ids = [1, 2],
  groupCount = 1,
  learners: readonly NodeId[] = [],
) {
  const members = ids.map((each) =>
    memberOf({
      id: each,
      host: 'memory',
      port: each,
      role: learners.includes(each) ? 'learner' : 'voter',
    }),
  );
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
  for (let group = GROUP; group <= groupCount; group += 1) {
    orders.add(THE_NODE, writeControl, { type: 'open', group, settings });
  }
  orders.flush();
  return { id, node, groups, told };
}
