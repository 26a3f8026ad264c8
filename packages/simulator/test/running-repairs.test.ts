import { expect, it } from 'vitest';
import { IDEAL_CONDITIONS } from '../src/conditions.ts';
import { groupsApplication } from '../src/groups/groups-application.ts';
import { registerApplication } from '../src/index.ts';
import type { Fault, Victim } from '../src/nemesis/cluster.ts';
import { DATA_DIRECTORY } from '../src/node/disk.ts';
import { expectSeedsToPass } from './support/run-seeds.ts';

const SEEDS = { first: 4, last: 6 };
const TIMEOUT = { timeout: 120_000 };
const OPTIONS = { nodes: 3, conditions: IDEAL_CONDITIONS, safetyMs: 3_000 };

const isWhole = ({ nodes }: Victim): boolean =>
  nodes.every(({ process }) => process?.driver.leadership.isServing);

it('an outvoted leader or follower is rebuilt, and reports each command once', TIMEOUT, () => {
  const roles = new Set<string>();
  let commands = 0;
  const outvote: Fault = {
    name: 'outvote',
    weight: 1,
    strike: (victim) => {
      if (!isWhole(victim)) return false;
      const { consensus, driver, service, host } = victim.random.pick(victim.nodes).process!;
      roles.add(driver.core.role);
      const donors = driver.core.membership.voters;
      consensus.run(() => driver.repairs.onRebuildRequest({ reason: 'it differs', donors }));
      // The node proposes commands both before and after the snapshot that it receives.
      for (let delayMs = 0; delayMs < 400; delayMs += 20) {
        service.post(delayMs, () => host.propose(Buffer.from(`own${(commands += 1)}`)));
      }
      return true;
    },
  };
  expectSeedsToPass(SEEDS, { ...OPTIONS, faults: [outvote] }, registerApplication);
  expect(roles).toEqual(new Set(['leader', 'follower']));
});

it('a node that cannot read the entries that it replays is rebuilt', TIMEOUT, () => {
  let rebuilds = 0;
  const loseEntries: Fault = {
    name: 'loseEntries',
    weight: 1,
    strike: (victim) => {
      const node = victim.nodes[0]!;

      if (!isWhole(victim) || node.disk.isSpoiled) return false;
      node.crash('kill');
      node.start();
      // The invariants read the log after the first event.
      node.process!.consensus.run(() => undefined);
      const { fileSystem } = node.disk;
      node.disk.isSpoiled = true;
      for (const name of fileSystem.list(DATA_DIRECTORY).filter((each) => each.endsWith('.seg'))) {
        const path = `${DATA_DIRECTORY}/${name}`;
        const used = fileSystem.contentOf(path).findLastIndex((byte) => byte !== 0);
        for (let at = 4096; at < used; at += 16) fileSystem.flipBit(path, at, 0);
      }
      const { driver } = node.process!;
      victim.world.after(1, () => (rebuilds += Number(driver.repairs.isRebuilding)));
      victim.world.after(1_000, () => expect(node.process?.driver).toBe(driver));
      return true;
    },
  };
  expectSeedsToPass(SEEDS, { ...OPTIONS, faults: [loseEntries] }, registerApplication);
  expect(rebuilds).toBeGreaterThan(0);
});

it('nodes whose directories are all deleted lose nothing in a later power cut', TIMEOUT, () => {
  let deletions = 0;
  const deleteAll: Fault = {
    name: 'deleteAll',
    weight: 1,
    strike: (victim) => {
      const { nodes, random } = victim;
      const isBack = nodes.every(
        ({ disk, process }) => disk.fileSystem.list(DATA_DIRECTORY).length && !process?.guard.loss,
      );
      if (!isWhole(victim) || !isBack) return false;
      if (random.chance(0.5)) {
        deletions += 1;
        for (const { disk } of nodes) disk.fileSystem.deleteTree(DATA_DIRECTORY);
      } else {
        for (const node of nodes) node.crash('power');
        for (const node of nodes) node.start();
      }
      return true;
    },
  };
  expectSeedsToPass(SEEDS, { ...OPTIONS, faults: [deleteAll] }, groupsApplication);
  expect(deletions).toBeGreaterThan(0);
});
