import { readIdentity } from '@bellwether/storage';
import type { FaultyFileSystem } from '@bellwether/storage/testing';
import { DATA_DIRECTORY } from '../node/disk.ts';
import type { SimulatedNode } from '../node/simulated-node.ts';
import type { RandomSource } from '../random.ts';
import { leaderOf, type Fault, type Victim } from './cluster.ts';
import { crash } from './process-faults.ts';
import { later, sendBursts } from './steps.ts';

const SECTOR_BYTES = 512;
/** The current segment and the preallocated next one. */
const SEGMENTS_IN_USE = 2;
const REPLACED_MS_MAX = 400;
const UNMOUNTED_MS_MAX = 1500;
const CUT_MS_MAX = 1500;

/** Only one node, or a minority, ever loses data, except in a disaster run. */
export function maySpoil({ nodes, hasDisasters }: Victim, node: SimulatedNode): boolean {
  const spoiled = nodes.filter(({ disk }) => disk === node.disk || disk.isSpoiled || disk.isUnused);
  return (
    hasDisasters === true || node.disk.isSpoiled || 2 * spoiled.length < Math.max(3, nodes.length)
  );
}

function pickSpoilable(victim: Victim): SimulatedNode | undefined {
  const nodes = victim.nodes.filter((node) => maySpoil(victim, node));
  return nodes.length === 0 ? undefined : victim.random.pick(nodes);
}

/** Creates a fault that corrupts one of the files in which a node must detect corruption. */
const rot = (name: string, damage: (place: Rot) => void): Fault => ({
  name,
  weight: 2,
  strike: (victim) => {
    const { world, random } = victim;
    const node = pickSpoilable(victim);
    if (node === undefined) return false;
    const { fileSystem } = node.disk;
    const path = fileThatMayRot(fileSystem, random);
    if (path === undefined) return false;
    // The invariants read the log after a process's first event, and need it intact.
    if (node.process?.consensus.hasRun === false) return false;
    const length = fileSystem.contentOf(path).length;
    node.disk.isSpoiled = true;
    const offset = random.below(length);
    world.note(`${node.id} disk rots: ${name} in ${path} at ${offset}`);
    damage({ fileSystem, path, offset, length, random });
    if (node.process !== undefined && random.chance(0.5)) crash(victim, node, 'kill');
    return true;
  },
});

interface Rot {
  readonly fileSystem: FaultyFileSystem;
  readonly path: string;
  readonly offset: number;
  readonly length: number;
  readonly random: RandomSource;
}

/**
 * Picks a snapshot or a full log segment. Corruption at the end of the log cannot be distinguished
 * from a torn write.
 */
function fileThatMayRot(fileSystem: FaultyFileSystem, random: RandomSource): string | undefined {
  const names = fileSystem.list(DATA_DIRECTORY);
  const segments = names.filter((name) => name.endsWith('.seg')).slice(0, -SEGMENTS_IN_USE);
  const snapshots = names.filter((name) => name.endsWith('.state'));
  const files = [...segments, ...snapshots];
  return files.length === 0 ? undefined : `${DATA_DIRECTORY}/${random.pick(files)}`;
}

const bitFlip = rot('bitFlip', ({ fileSystem, path, offset, random }) => {
  fileSystem.flipBit(path, offset, random.below(8));
});

/** Overwrites a sector with the contents of another. */
const misdirectedWrite = rot('misdirectedWrite', ({ fileSystem, path, offset, length, random }) => {
  const to = offset - (offset % SECTOR_BYTES);
  const from = random.below(length);
  const elsewhere = fileSystem.contentOf(path).slice(from - (from % SECTOR_BYTES));
  fileSystem.overwrite(path, to, elsewhere.subarray(0, Math.min(SECTOR_BYTES, length - to)));
});

/** Makes a sector unreadable. */
const latentSectorError = rot('latentSectorError', ({ fileSystem, path, offset }) => {
  fileSystem.makeUnreadable(path, offset);
});

/** The last trace of the cluster or of a group is never wiped; disasters/ covers a second history. */
function isLastTrace(victim: Victim, node: SimulatedNode): boolean {
  if (victim.hasLastTrace?.(node) === true) return true;
  const others = victim.nodes.filter((other) => other !== node);
  const isNamed = ({ disk }: SimulatedNode): boolean =>
    readIdentity(disk.fileSystem, DATA_DIRECTORY) !== undefined;
  return others.some(({ disk }) => disk.isSpoiled) && !others.some(isNamed);
}

/** Restarts the node on an empty disk, or on a copy of `image`. */
export function wipe(victim: Victim, node: SimulatedNode, image?: FaultyFileSystem): boolean {
  if (isLastTrace(victim, node)) return false;
  node.wipe(image);
  victim.world.after(victim.random.range(0, victim.random.pick([5, REPLACED_MS_MAX])), () => {
    if (node.process === undefined) node.start();
  });
  return true;
}

const wipedDisk: Fault = {
  name: 'wipedDisk',
  weight: 2,
  strike: (victim) => {
    const node = pickSpoilable(victim);
    return node !== undefined && wipe(victim, node);
  },
};

/** Lets a follower share writes only with the leader, cuts the leader off, and calls `then`. */
export function makeWitness(victim: Victim, witness: SimulatedNode, then: () => void): boolean {
  const { world, random, nodes, network } = victim;
  const leader = leaderOf(victim);
  if (leader === undefined || leader === witness) return false;
  const others = random.shuffled(nodes.filter((node) => node !== leader && node !== witness));
  const behind = others.slice(0, Math.floor((nodes.length - 1) / 2));
  const cutFrom = (some: readonly SimulatedNode[]): void => {
    const links = some.flatMap(({ id }) => [
      network.link(leader.id, id),
      network.link(id, leader.id),
    ]);
    for (const link of links) link.cut();
    later(victim, REPLACED_MS_MAX + random.range(0, CUT_MS_MAX), () => {
      for (const link of links) link.heal();
    });
  };
  world.note(`${witness.id} is the witness of ${leader.id}`);
  cutFrom(behind);
  sendBursts(victim, leader, 3, 5);
  later(victim, random.range(20, 60), () => {
    cutFrom([witness, ...others.slice(behind.length)]);
    then();
  });
  return true;
}

/** Wipes a node that shares writes only with the leader. They are lost if it votes too soon. */
const wipedWitness: Fault = {
  name: 'wipedWitness',
  weight: 2,
  strike: (victim) => {
    const witness = pickSpoilable(victim);
    if (witness === undefined) return false;
    return makeWitness(victim, witness, () => maySpoil(victim, witness) && wipe(victim, witness));
  },
};

/**
 * A volume fails to mount, so the node repairs itself into the mount point. The volume returns when
 * the node shares writes only with the leader. In a disaster, all that know of this may be wiped.
 */
const swappedDisk: Fault = {
  name: 'swappedDisk',
  weight: 3,
  strike: (victim) => {
    const node = pickSpoilable(victim);
    if (node === undefined || victim.hasDisasters === true) return false;
    if (node.process !== undefined) node.crash('power');
    const volume = node.disk.image();
    if (!wipe(victim, node)) node.start();
    else {
      later(victim, victim.random.range(0, UNMOUNTED_MS_MAX), () => {
        const mount = (): void => void wipe(victim, node, volume);
        if (!makeWitness(victim, node, mount)) mount();
      });
    }
    return true;
  },
};

/** The node writes its files back, unless it crashes first. */
const deletedDirectory: Fault = {
  name: 'deletedDirectory',
  weight: 2,
  strike: (victim) => {
    const node = pickSpoilable(victim);
    if (node?.process === undefined || isLastTrace(victim, node)) return false;
    victim.world.note(`${node.id} has its directory deleted`);
    node.disk.isSpoiled = true;
    node.disk.fileSystem.deleteTree(DATA_DIRECTORY);
    return true;
  },
};

export const LOSS_FAULTS: readonly Fault[] = [
  bitFlip,
  misdirectedWrite,
  latentSectorError,
  wipedDisk,
  wipedWitness,
  swappedDisk,
  deletedDirectory,
];
