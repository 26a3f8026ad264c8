import { GOOD_LINK } from '../network/link.ts';
import { GOOD_DISK } from '../node/disk.ts';
import type { SimulatedNode } from '../node/simulated-node.ts';
import { leaderOf, type Fault, type Victim } from './cluster.ts';
import { crash } from './process-faults.ts';
import { againstLeader, later, sendBursts, snapshotOf } from './steps.ts';

/**
 * The leader misses a follower's acknowledgements, the follower misses the commit index, and the
 * other nodes are slow. Meanwhile the leader takes a snapshot and compacts the entries.
 */
const answersLost = againstLeader('answersLost', (victim, leader, follower) => {
  const { world, random, network, nodes } = victim;
  const others = nodes.filter((node) => node !== leader && node !== follower);
  const flushMsMax = random.range(5, 80);
  const slow = { flushMsMin: flushMsMax / 2, flushMsMax };
  const there = network.link(leader.id, follower.id);
  const back = network.link(follower.id, leader.id);
  const quality = { ...GOOD_LINK, lost: 'AppendEntriesResponse' as const };
  const times = random.between(2, 8);
  const intervalMs = random.range(1, 30);
  const deafMs = random.range(0, times * intervalMs + 10);
  const snapshotMs = deafMs + random.range(0, 40);
  back.quality = quality;
  if (random.chance(0.5)) for (const { disk } of others) disk.speed = slow;
  sendBursts(victim, leader, times, intervalMs);
  if (random.chance(0.5)) later(victim, deafMs, () => there.cut());
  later(victim, snapshotMs, () => snapshotOf(leader));
  later(victim, snapshotMs + random.range(0, 40), () => snapshotOf(leader));
  world.after(snapshotMs + random.range(0, 120), () => {
    there.heal();
    if (random.chance(0.7)) network.reset(follower.id, leader.id);
    sendBursts(victim, leader, random.between(0, 2), intervalMs);
  });
  world.after(snapshotMs + random.range(0, 250), () => {
    if (back.quality === quality) back.quality = GOOD_LINK;
    for (const { disk } of others) if (disk.speed === slow) disk.speed = GOOD_DISK;
  });
});

/** Keeps a node down until it needs a snapshot, and disturbs it again while it receives one. */
const fallenBehind = againstLeader('fallenBehind', (victim, leader, follower) => {
  const { world, random } = victim;
  const times = random.between(1, 5);
  const intervalMs = random.range(5, 40);
  const goneMs = times * intervalMs;
  follower.crash(random.pick(['kill', 'power']));
  sendBursts(victim, leader, times, intervalMs);
  later(victim, goneMs + random.range(0, 40), () => {
    const newest = leaderOf(victim);
    if (newest !== undefined) snapshotOf(newest);
  });
  world.after(goneMs + random.range(20, 200), () => {
    if (follower.process === undefined) follower.start();
    later(victim, random.range(0, 60), () => disturb(victim, follower));
  });
});

function disturb(victim: Victim, node: SimulatedNode): void {
  const { random, network } = victim;
  if (node.process === undefined) return;
  const how = random.pick(['kill', 'power', 'reset', 'nothing'] as const);
  if (how === 'reset') network.reset(node.id, random.pick(network.nodeIds));
  else if (how !== 'nothing') crash(victim, node, how);
}

/** Clients leave a node that cannot reach the leader, so their earlier requests arrive late. */
const movedOn = againstLeader('movedOn', (victim, leader, follower) => {
  const { world, random, network } = victim;
  const link = network.link(follower.id, leader.id);
  link.cut();
  victim.press(follower, random.between(2, 12));
  later(victim, random.range(0, 20), () => victim.evict(follower));
  world.after(random.range(20, 700), () => link.heal());
});

/**
 * A follower requests a read, restarts before the reply, and requests another. The first reply is
 * still in flight, and is stale by then.
 */
const askedTwice = againstLeader('askedTwice', (victim, leader, follower) => {
  const { world, random, network } = victim;
  const others = network.nodeIds.filter((id) => id !== leader.id);
  const links = others.map((id) => network.link(id, leader.id));
  const quality = { ...GOOD_LINK, lost: 'HeartbeatResponse' as const };
  restart(follower);
  later(victim, random.range(40, 200), () => {
    for (const link of links) link.quality = quality;
    victim.press(follower, random.between(1, 3));
  });
  later(victim, random.range(201, 210), () => {
    restart(follower);
    sendBursts(victim, leader, random.between(1, 3), random.range(1, 10));
  });
  later(victim, random.range(220, 270), () => sendBursts(victim, follower, 3, random.range(1, 10)));
  world.after(random.range(220, 500), () => {
    for (const link of links) if (link.quality === quality) link.quality = GOOD_LINK;
  });
});

function restart(node: SimulatedNode): void {
  if (node.process === undefined) return;
  node.crash('kill');
  node.start();
}

export const FOLLOWER_SCHEMES: readonly Fault[] = [answersLost, fallenBehind, movedOn, askedTwice];
