import type { NodeId } from '@bellwether/raft';
import { MemoryFileSystem, SharedLog } from '@bellwether/storage';
import { writeToConsensus } from '../../../shared/channel/channel-frames.ts';
import {
  BATCH_ITEM_HEADER_BYTES,
  COMMAND_HEADER_BYTES,
  writeItemHeader,
} from '../../../shared/command.ts';
import { Bundle, THE_NODE } from '../../../shared/groups/bundle.ts';
import { RunningGroups } from '../running-groups.ts';
import { GROUP_LIMITS } from '../../../shared/groups/limits.ts';
import { writeControl, type GroupControl } from '../../../shared/groups/control-messages.ts';
import { memberOf } from '../../../shared/membership/initial-membership.ts';
import { LOG_BYTES, MemoryNode, TIMING } from './memory-node.ts';
import { VirtualTime } from './virtual-time.ts';

const PAYLOAD_BYTES = 128;
const IDS = [1, 2, 3];
const GROUPS = Array.from({ length: 18 }, (_, at) => at + 1);

const membersOf = (group: number) =>
  IDS.map((id) => memberOf({ id, host: 'warm-up', port: id, priority: 1 + ((id + group) % 3) }));

/**
 * Simulates node failures among three in-memory nodes, so that V8 has optimized the failover code
 * before it is needed. A hundred elections take five times as long in unoptimized code. The real
 * node keeps serving meanwhile, so the generator yields after each tick.
 *
 * @returns how many groups lost their leader and elected another
 */
export function* warmUpGroups(): Generator<void, number> {
  const time = new VirtualTime();
  const hosts = IDS.map((id) => new MemoryHost(id, time));
  function* pass(ticks: number): Generator<void> {
    for (let tick = 0; tick < ticks; tick += 1) {
      for (const host of hosts) host.tick();
      time.pass(TIMING.tickMs);
      yield;
    }
  }
  for (const { node } of hosts) for (const to of hosts) if (to.node !== node) node.connect(to.node);
  yield* pass(TIMING.heartbeatTicks);
  let replaced = 0;
  for (let loss = 0; loss < GROUP_LIMITS.warmUpFailures; loss += 1) {
    const lost = hosts[loss % hosts.length]!;
    const others = hosts.filter((host) => host !== lost);
    const led = GROUPS.filter((group) => lost.leads(group));
    for (const other of others) other.link('disconnect', lost);
    for (const other of others) other.write();
    yield* pass(2);
    replaced += led.filter((group) => others.some((other) => other.leads(group))).length;
    for (const other of others) other.link('connect', lost);
    yield* pass(TIMING.heartbeatTicks + 1);
  }
  return replaced;
}

/** A node's groups, running the production code. Their services only submit writes. */
class MemoryHost {
  readonly node: MemoryNode;
  /** Created together with the node's transport. */
  #groups!: RunningGroups;
  readonly #toGroups = new Bundle((bytes) => this.#groups.take(bytes.slice()), ignore);
  #sequence = 0;

  constructor(id: NodeId, time: VirtualTime) {
    const fileSystem = new MemoryFileSystem(time.later);
    const place = { fileSystem, directory: 'warm-up', clusterId: 'warm-up', nodeId: id };
    this.node = new MemoryNode(id, membersOf(0), time, (defaultGroup, connect) => {
      this.#groups = new RunningGroups({
        id,
        timing: TIMING,
        clock: time.clock,
        random: () => 0.5,
        defaultGroup,
        handler: defaultGroup,
        connect,
        post: ignore,
        openLog: (events) => new SharedLog({ ...place, ...events, limits: LOG_BYTES }),
      });
      return this.#groups.host.transport;
    });
    for (const group of GROUPS) {
      const members = membersOf(group);
      this.#control({
        type: 'open',
        group,
        settings: { members, start: 'founds', incarnation: id },
      });
      this.#control({ type: 'place', group, place: { members, version: 0 } });
    }
    this.#toGroups.flush();
  }

  leads(group: number): boolean {
    return this.#groups.host.groups.get(group)?.driver.core.role === 'leader';
  }

  link(how: 'connect' | 'disconnect', { node }: MemoryHost): void {
    this.node[how](node);
    node[how](this.node);
  }

  tick(): void {
    this.node.driver.tick();
    this.#groups.tick();
  }

  write(): void {
    const batch = batchOf(this.node.driver.id, (this.#sequence += 1));
    for (const group of GROUPS)
      this.#toGroups.add(group, writeToConsensus, { type: 'commands', batch });
    this.#toGroups.flush();
  }

  #control(message: GroupControl): void {
    this.#toGroups.add(THE_NODE, writeControl, message);
  }
}

/** A batch of one command from a node whose incarnation equals its ID. */
function batchOf(origin: NodeId, sequence: number): Uint8Array {
  const batch = new Uint8Array(BATCH_ITEM_HEADER_BYTES + COMMAND_HEADER_BYTES + PAYLOAD_BYTES);
  writeItemHeader(batch, 0, { origin, incarnation: origin, sequence, payloadBytes: PAYLOAD_BYTES });
  return batch;
}

function ignore(): void {}
