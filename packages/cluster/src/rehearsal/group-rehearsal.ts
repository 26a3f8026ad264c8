import type { NodeId } from '@bellwether/raft';
import { MemoryFileSystem, SharedLog } from '@bellwether/storage';
import { writeToConsensus } from '../channel/channel-frames.ts';
import { Bundle, THE_NODE } from '../groups/bundle.ts';
import { RunningGroups } from '../groups/consensus/running-groups.ts';
import { GROUP_LIMITS } from '../groups/limits.ts';
import { writeControl, type GroupControl } from '../groups/control-messages.ts';
import { memberOf } from '../membership/initial-membership.ts';
import { batchOf, LOG_BYTES, RehearsedNode, TIMING } from './rehearsed-node.ts';
import { Stage } from './stage.ts';

const IDS = [1, 2, 3];
const GROUPS = Array.from({ length: 18 }, (_, at) => at + 1);

const membersOf = (group: number) =>
  IDS.map((id) => memberOf({ id, host: 'rehearsal', port: id, priority: 1 + ((id + group) % 3) }));

/**
 * Plays out the loss of a node that leads groups, as rehearsal.ts does for one cluster. A hundred
 * elections take five times as long in code that V8 has yet to compile. The node serves meanwhile,
 * so this goes in short steps.
 *
 * @returns how many groups lost their leader and had another one afterwards
 */
export function* rehearseGroups(): Generator<void, number> {
  const stage = new Stage();
  const hosts = IDS.map((id) => new RehearsedHost(id, stage));
  function* pass(ticks: number): Generator<void> {
    for (let tick = 0; tick < ticks; tick += 1) {
      for (const host of hosts) host.tick();
      stage.pass(TIMING.tickMs);
      yield;
    }
  }
  for (const { node } of hosts) for (const to of hosts) if (to.node !== node) node.connect(to.node);
  yield* pass(TIMING.heartbeatTicks);
  let replaced = 0;
  for (let loss = 0; loss < GROUP_LIMITS.rehearsedLosses; loss += 1) {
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

/** The groups of a node as in production; their services only write. */
class RehearsedHost {
  readonly node: RehearsedNode;
  /** Made with the node's transport. */
  #groups!: RunningGroups;
  readonly #toGroups = new Bundle((bytes) => this.#groups.take(bytes.slice()), ignore);
  #sequence = 0;

  constructor(id: NodeId, stage: Stage) {
    const fileSystem = new MemoryFileSystem(stage.later);
    const place = { fileSystem, directory: 'rehearsal', clusterId: 'rehearsal', nodeId: id };
    this.node = new RehearsedNode(id, membersOf(0), stage, (unnamed, connect) => {
      this.#groups = new RunningGroups({
        id,
        timing: TIMING,
        clock: stage.newClock(),
        random: () => 0.5,
        unnamed,
        handler: unnamed,
        connect,
        post: ignore,
        openLog: (events) => new SharedLog({ ...place, ...events, limits: LOG_BYTES }),
      });
      return this.#groups.host.transport;
    });
    for (const group of GROUPS) {
      const members = membersOf(group);
      this.#order({ type: 'open', group, settings: { members, start: 'founds', incarnation: id } });
      this.#order({ type: 'place', group, place: { members, version: 0 } });
    }
    this.#toGroups.flush();
  }

  leads(group: number): boolean {
    return this.#groups.host.groups.get(group)?.driver.core.role === 'leader';
  }

  link(how: 'connect' | 'disconnect', { node }: RehearsedHost): void {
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

  #order(order: GroupControl): void {
    this.#toGroups.add(THE_NODE, writeControl, order);
  }
}

function ignore(): void {}
