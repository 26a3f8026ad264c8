/*
 * A random program changes the active replica's folder, also while that is being read and sent. At
 * every acknowledgement, the copy must be a state that the folder has had since the request.
 * BELLWETHER_FOLDER_SEEDS=500 runs more seeds, and PROPERTY_SEED gives the first.
 */
import { dirname } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { removeDirectory, titled } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Follower } from '../src/follower/follower.ts';
import { lowerLimits, type Member, TestCluster, WHY_NO_FOLDERS } from './cluster.ts';
import { type Description, describeFolder } from './describe-folder.ts';
import { RandomProgram } from './random-program.ts';

const FIRST = Number(process.env['PROPERTY_SEED']) || 1;
const COUNT = Number(process.env['BELLWETHER_FOLDER_SEEDS'] ?? 4);
const REQUESTS = 60;

type Gate = (follower: Follower) => Promise<void>;

class Run {
  readonly #program: RandomProgram;
  readonly #cluster: TestCluster;
  readonly #gate: Gate;
  #active: Member;
  /** The folder's states since the last acknowledged request began. */
  #states: Description[] = [];
  #isPaused = false;

  constructor(seed: number, gate: Gate) {
    this.#program = new RandomProgram(seed);
    // With every other seed, the watch's queue overflows again and again.
    this.#cluster = new TestCluster({ eventsMax: seed % 2 === 0 ? 12 : undefined });
    this.#active = this.#cluster.members[0];
    this.#gate = gate;
  }

  async play(): Promise<void> {
    const [cluster, program] = [this.#cluster, this.#program];
    cluster.beforeCommit = async () => {
      for (let turns = program.below(3); turns >= 0; turns--) await nextTurn();
      return program.below(100) === 0 ? 'unknown' : undefined;
    };
    try {
      for (const it of cluster.members) await cluster.up(it);
      await this.#activate(this.#active);
      for (let request = 0; request < REQUESTS; request++) {
        await this.#request();
        await this.#disturb();
      }
      const notices = cluster.members.flatMap((it) => it.notices);
      expect(notices).toEqual([]);
    } catch (error) {
      (error as Error).message += `\nafter:\n${program.steps.slice(-40).join('\n')}`;
      throw error;
    } finally {
      program.stop();
      await cluster.destroy();
    }
  }

  async #request(): Promise<void> {
    const program = this.#program;
    for (let steps = program.below(6); steps >= 0; steps--) {
      program.step();
      for (let turns = program.below(8) - 3; turns > 0; turns--) await nextTurn();
    }
    this.#states = [describeFolder(this.#active.folder)];
    program.steps.push('the gate is asked');
    const busyness = [0, 0, 3, 12][program.below(4)]!;
    const gate = { isOpen: false };
    const passed = this.#gate(this.#active.follower!).finally(() => (gate.isOpen = true));
    for (let steps = 0; steps < 2 * busyness && !gate.isOpen; await nextTurn()) {
      if (this.#isPaused || program.below(16) >= busyness) continue;
      this.#step();
      steps += 1;
    }
    await passed;
    const copy = await this.#cluster.copy();
    this.#expectKnown(describeFolder(copy));
    removeDirectory(dirname(copy));
  }

  async #disturb(): Promise<void> {
    const [cluster, program, active] = [this.#cluster, this.#program, this.#active];
    const standby = cluster.members.find((it) => it !== active)!;
    const choice = program.below(30);
    program.steps.push(`disturbance ${choice}`);
    if (choice === 0) await cluster.repair(standby);
    else if (choice === 1) await cluster.repair(active);
    else if (choice === 2) await standby.replica.machine.flush();
    else if (choice === 3 || choice > 24)
      await Promise.all(cluster.members.map((it) => it.replica.verify().catch(() => undefined)));
    else if (choice === 4) {
      await cluster.down(standby, 'crash');
      await cluster.up(standby);
    } else if (choice < 8) await this.#failOver(choice === 5 ? active : standby, choice === 6);
  }

  /** The program's last changes may or may not have been sent. */
  async #failOver(successor: Member, isCrash: boolean): Promise<void> {
    const [cluster, program, old] = [this.#cluster, this.#program, this.#active];
    for (let steps = program.below(4); steps > 0; steps--) this.#step();
    for (let turns = program.below(30); turns > 0; turns--) await nextTurn();
    program.stop();
    this.#states.push(describeFolder(old.folder));
    await (isCrash ? cluster.down(old, 'crash') : cluster.deactivate(old));
    await this.#activate(successor);
    this.#expectKnown(describeFolder(successor.folder));
    if (isCrash) await cluster.up(old);
  }

  async #activate(member: Member): Promise<void> {
    await this.#cluster.activate(member, {
      pause: () => (this.#isPaused = true),
      resume: () => (this.#isPaused = false),
      pids: () => [process.pid],
    });
    this.#active = member;
    this.#program.start(member.folder);
  }

  #step(): void {
    this.#program.step();
    this.#states.push(describeFolder(this.#active.folder));
  }

  #expectKnown(copy: Description): void {
    const state = this.#states.find((it) => isDeepStrictEqual(it, copy));
    expect(copy, 'the copy').toEqual(state ?? this.#states.at(-1));
  }
}

describe.skipIf(WHY_NO_FOLDERS)(titled('random operations', WHY_NO_FOLDERS), () => {
  let restore: () => void;
  beforeAll(() => {
    restore = lowerLimits({
      sliceMs: 0,
      commandBytes: 10_000,
      unsentBytesMax: 30_000,
      largeFileBytes: 8_192,
      awaitedBytesMin: 8_192,
      sweepBytesMin: 200_000,
      tableGrowthBytesMin: 10_000,
      backgroundMs: 2,
      mirrorMs: 2,
      retryMs: 1,
    });
  });
  afterAll(() => restore());

  test.each(Array.from({ length: COUNT }, (_, at) => FIRST + at))(
    'every acknowledged state reaches a successor, with the seed %i',
    (seed) => new Run(seed, (follower) => follower.untilReplicated()).play(),
  );

  test('without the gate, the copy lacks a change', async () => {
    await expect(new Run(1, () => Promise.resolve()).play()).rejects.toThrow(/^the copy/);
  });
});
