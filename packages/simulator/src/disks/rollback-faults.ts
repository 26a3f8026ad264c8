/* Faults after which an acknowledged write may be lost, but not in silence. */
import type { Fault } from '../nemesis/cluster.ts';
import { makeWitness, wipe } from '../nemesis/loss-faults.ts';
import { crash } from '../nemesis/process-faults.ts';
import { later } from '../nemesis/steps.ts';
import { DATA_DIRECTORY } from '../node/disk.ts';

const AGE_MS_MAX = [20, 300, 2000];
const DOWN_MS_MAX = 2500;

/** A volume snapshot is put back, often while only the leader has the node's latest writes. */
const rolledBackDisk: Fault = {
  name: 'rolledBackDisk',
  weight: 14,
  strike: (victim) => {
    const { random, nodes } = victim;
    const node = random.pick(nodes);
    const image = node.disk.image();
    if (node.process !== undefined && random.chance(0.3)) crash(victim, node, 'kill');
    later(victim, random.range(0, random.pick(AGE_MS_MAX)), () => {
      const putBack = (): void => void wipe(victim, node, image);
      if (random.chance(0.3) || !makeWitness(victim, node, putBack)) putBack();
    });
    return true;
  },
};

/** The nodes that could know of the rollback are down when the others start. */
const unwitnessedRollback: Fault = {
  name: 'unwitnessedRollback',
  weight: 10,
  strike: (victim) => {
    const { random, nodes } = victim;
    const [node, ...others] = random.shuffled(nodes);
    const behind = others.slice(0, (nodes.length - 1) >> 1);
    const image = node!.disk.image();
    for (const it of behind) if (it.process !== undefined) it.crash('kill');
    later(victim, random.range(0, random.pick(AGE_MS_MAX)), () => {
      for (const it of nodes)
        if (it.process !== undefined) it.crash(random.pick(['kill', 'power']));
      node!.wipe(image);
      for (const it of [node!, ...behind]) it.start();
      later(victim, random.range(0, DOWN_MS_MAX), () => {
        for (const it of nodes) if (it.process === undefined) it.start();
      });
    });
    return true;
  },
};

const deletedEverywhere: Fault = {
  name: 'deletedEverywhere',
  weight: 2,
  strike: ({ world, nodes }) => {
    if (nodes.some(({ process }) => process === undefined)) return false;
    world.note('all directories are deleted');
    for (const { disk } of nodes) {
      disk.isSpoiled = true;
      disk.fileSystem.deleteTree(DATA_DIRECTORY);
    }
    return true;
  },
};

export const ROLLBACK_FAULTS = [rolledBackDisk, unwitnessedRollback, deletedEverywhere];
