import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { NodeStatus } from '@bellwether/cluster';
import { BackupSchedule, type BackupSource, type Image } from '@bellwether/cluster/internal';
import { RealFileSystem, writeIdentity } from '@bellwether/storage';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Logger } from '../../src/common/log/logger.ts';
import { completeConfig } from '../../src/config/complete-config.ts';
import { MessageKind, PeerMessages } from '../../src/node/peer-messages.ts';
import { backupProblems } from '../../src/remote/cluster-check/backup-problems.ts';
import { worded } from '../../src/remote/cluster-check/wording/worded.ts';
import { scratchDirectory } from '../support/scratch.ts';

const EVERY_MS = 100_000;
const STEP_MS = 1_000;

/** Schedules with real files, a clock that the test moves, and a `save` that it controls. */
class Nodes {
  readonly #root = scratchDirectory();
  readonly directory = join(this.#root, 'backups');
  readonly schedules = new Map<number, BackupSchedule>();
  readonly #messages = new Map<number, PeerMessages>();
  readonly #ticks = new Map<number, () => void>();
  /** The node of each attempt. */
  readonly attempts: number[] = [];
  leaderId = 1;
  learners: readonly number[] = [];
  messagesAmongLearners = 0;
  identity = 'first';
  timeMs = 1_800_000_000_000;
  /** While it is set, a backup neither ends nor fails. */
  gate: Promise<void> | undefined;
  failure: string | undefined;
  contents: NonNullable<BackupSource['contents']> = 'written';
  /** The state of the only named group. */
  group: 'up' | 'down' | 'removed' = 'up';
  #outcomes = 0;

  constructor(...ids: readonly number[]) {
    mkdirSync(this.directory);
    for (const id of ids) this.start(id);
    onTestFinished(() => this.stopAll());
  }

  start(nodeId: number): void {
    const dataDir = join(this.#root, String(nodeId));
    if (!existsSync(dataDir)) mkdirSync(dataDir);
    writeIdentity(new RealFileSystem(), dataDir, { id: this.identity, origin: 'bootstrap' });
    const status = () => ({
      leadership: { leaderId: this.leaderId, isServing: true },
      raft: { membership: { learners: this.learners } },
    });
    const contents = () => this.contents;
    const messages = new PeerMessages();
    this.#messages.set(nodeId, messages);
    const schedule = new BackupSchedule(
      { directory: this.directory, everyMs: EVERY_MS, keep: 2 },
      {
        settings: completeConfig({ nodeId, dataDir, members: [] }),
        log: {
          event: (name) => void (this.#outcomes += Number(name !== 'predecessorFound')),
        } as Partial<Logger> as Logger,
        nowMs: () => this.timeMs,
        wallMs: () => this.timeMs,
        every: (_ms, tick) => {
          this.#ticks.set(nodeId, tick);
          return () => this.#ticks.delete(nodeId);
        },
        consensus: {
          nodeId,
          get status() {
            return status() as NodeStatus;
          },
          sendToPeers: (bytes, kind) => {
            for (const id of this.schedules.keys()) {
              const isAmongLearners = [id, nodeId].every((it) => this.learners.includes(it));
              if (id === nodeId || (isAmongLearners && kind === 'routine')) continue;
              this.messagesAmongLearners += Number(isAmongLearners);
              this.#messages.get(id)!.dispatch(nodeId, bytes);
            }
          },
        },
        serverId: nodeId,
        listen: (onMessage) => messages.on(MessageKind.backupRecord, onMessage),
        source: {
          get contents() {
            return contents();
          },
          save: async (write) => write(await this.#image(nodeId)),
        },
      },
    );
    this.schedules.set(nodeId, schedule);
  }

  async stopAll(): Promise<void> {
    await Promise.all([...this.schedules.values()].map((schedule) => schedule.stop()));
    this.schedules.clear();
  }

  async pass(ms: number): Promise<void> {
    for (const endMs = this.timeMs + ms; this.timeMs < endMs;) {
      this.timeMs += STEP_MS;
      for (const tick of this.#ticks.values()) tick();
      if (this.gate !== undefined) continue;
      await expect.poll(() => this.#outcomes, { interval: 1 }).toBe(this.attempts.length);
    }
  }

  get problems(): readonly string[] {
    const views = [...this.schedules.values()].map(({ status }) => ({ backups: status }));
    return backupProblems(views).map((it) => worded(it).what);
  }

  async #image(nodeId: number): Promise<Image> {
    this.attempts.push(nodeId);
    await this.gate;
    if (this.failure !== undefined) throw new Error(this.failure);
    const groups = this.group === 'up' ? [{ id: 1, name: 'kafka' }] : [];
    const lacks = this.group === 'down' && { missing: [{ name: 'kafka', reason: 'no leader' }] };
    const cluster = {
      kind: 'server',
      clusterId: 'bellwether',
      members: [1],
      newestGroup: 1,
    } as const;
    const manifest = { ...cluster, createdMs: this.timeMs, groups, ...lacks };
    async function* parts() {
      for (const group of [null, ...groups.map(({ name }) => name)])
        yield { group, index: 1, term: 1, timeMs: 0, chunks: [] };
    }
    return { manifest, parts: parts() };
  }
}

describe('scheduled backups', () => {
  it('are taken once in each interval, across a change of leader and a restart of all nodes', async () => {
    const nodes = new Nodes(1, 2, 3);
    await nodes.pass(20_000);
    nodes.leaderId = 3;
    await nodes.pass(20_000);
    await nodes.stopAll();
    for (const id of [1, 2, 3]) nodes.start(id);
    await nodes.pass(60_000);
    expect(nodes.attempts).toEqual([1]);
    await nodes.pass(EVERY_MS + 10_000);
    expect(nodes.attempts).toEqual([1, 3, 3]);
    expect(readdirSync(nodes.directory)).toHaveLength(2);
    expect(readdirSync(nodes.directory)).toContain(
      basename(nodes.schedules.get(2)!.status.last!.file),
    );
    expect(nodes.problems).toEqual([]);
  });

  it('are taken by the lowest node with a schedule if the leader has none', async () => {
    const nodes = new Nodes(3, 2);
    await nodes.pass(10_000);
    expect(nodes.attempts).toEqual([2]);
  });

  it('concern learners only once the leader has no schedule', async () => {
    const nodes = new Nodes(1, 3, 2);
    nodes.learners = [2, 3];
    await nodes.pass(EVERY_MS + 2_000);
    expect([nodes.attempts, nodes.messagesAmongLearners]).toEqual([[1], 0]);
    await nodes.schedules.get(1)!.stop();
    await nodes.pass(10_000);
    expect(nodes.attempts).toEqual([1, 2]);
  });

  it('wait for the former leader to finish, and count as overdue meanwhile', async () => {
    const nodes = new Nodes(1, 2);
    let finish = (): void => {};
    nodes.gate = new Promise((resolve) => (finish = resolve));
    await nodes.pass(10_000);
    nodes.leaderId = 2;
    await nodes.pass(1.2 * EVERY_MS);
    expect(nodes.attempts).toEqual([1]);
    expect(nodes.problems).toEqual(['the scheduled backup is overdue: there is no good one yet']);
    finish();
    await expect.poll(() => nodes.schedules.get(2)!.status.last?.node).toBe(1);
  });

  it('report a failure, keep the good backups, and retry', async () => {
    const nodes = new Nodes(1, 2);
    await nodes.pass(10_000);
    nodes.failure = 'no space left';
    await nodes.pass(EVERY_MS);
    expect(nodes.problems).toEqual([
      expect.stringMatching(/on node 1: no space left; the last good/),
    ]);
    expect(readdirSync(nodes.directory)).toHaveLength(1);
    nodes.failure = undefined;
    await nodes.pass(60_000);
    expect(nodes.attempts).toHaveLength(3);
    expect(nodes.problems).toEqual([]);
  });

  it('are taken by another node when an attempt is stuck', async () => {
    const nodes = new Nodes(1, 2);
    nodes.gate = new Promise(() => undefined);
    await nodes.pass(3_700_000);
    expect(nodes.attempts).toEqual([1, 2]);
    expect(nodes.problems).toEqual([expect.stringContaining('has not finished in 60 minutes')]);
  });

  it('save the other groups while one is down, and keep its last copy after its removal', async () => {
    const nodes = new Nodes(1);
    await nodes.pass(10_000);
    const [complete] = readdirSync(nodes.directory);
    nodes.group = 'down';
    await nodes.pass(EVERY_MS + 60_000);
    const partial = expect.stringMatching(/\.partial$/);
    expect(nodes.attempts).toHaveLength(3);
    expect(readdirSync(nodes.directory)).toEqual([complete, partial]);
    await nodes.pass(3 * EVERY_MS);
    expect(readdirSync(nodes.directory)).toEqual([complete, partial, partial]);
    expect(nodes.problems[0]).toMatch(/kafka.*the other groups are in \S+\.partial/);
    nodes.group = 'removed';
    await nodes.pass(4 * EVERY_MS);
    const later = expect.stringMatching(/\.backup$/);
    expect(readdirSync(nodes.directory)).toEqual([complete, later, later]);
  });

  it.each(['restored', 'moved away'])(
    "report a predecessor's backup until it is %s, and write no empty one",
    async (end) => {
      const nodes = new Nodes(1);
      await nodes.pass(10_000);
      await nodes.stopAll();
      const [good] = readdirSync(nodes.directory);
      Object.assign(nodes, { identity: 'second', contents: 'empty' });
      nodes.start(1);
      const problemsLater = () => nodes.pass(10_000).then(() => nodes.problems);
      const reported = [expect.stringContaining('started empty, but an earlier one left a backup')];
      await expect.poll(problemsLater).toEqual(reported);
      await nodes.pass(2 * EVERY_MS);
      expect(readdirSync(nodes.directory)).toEqual([good]);
      nodes.contents = 'written';
      expect(await problemsLater()).toEqual(reported);
      expect(readdirSync(nodes.directory)).toHaveLength(2);
      if (end === 'restored') nodes.contents = 'restored';
      else rmSync(join(nodes.directory, good!));
      expect(nodes.problems).toEqual(end === 'restored' ? [] : reported);
      await expect.poll(problemsLater).toEqual([]);
    },
  );

  it("report a predecessor's backup that they cannot read, and write no empty one", async () => {
    const nodes = new Nodes(1);
    await nodes.pass(10_000);
    await nodes.stopAll();
    const [name = ''] = readdirSync(nodes.directory);
    // Permissions do not stop root.
    writeFileSync(join(nodes.directory, name), '');
    Object.assign(nodes, { identity: 'second', contents: 'empty' });
    nodes.start(1);
    const remedyLater = () =>
      nodes.pass(10_000).then(() => nodes.schedules.get(1)?.status.predecessor?.remedy);
    await expect.poll(remedyLater).toContain(`${name}, which cannot be read`);
    await nodes.pass(2 * EVERY_MS);
    expect(readdirSync(nodes.directory)).toEqual([name]);
  });

  it("remove neither another identity's backups nor other files", async () => {
    const nodes = new Nodes(1);
    await nodes.pass(10_000);
    await nodes.stopAll();
    writeFileSync(join(nodes.directory, '0-notes.backup'), '');
    const before = readdirSync(nodes.directory);
    nodes.identity = 'second';
    nodes.start(1);
    await nodes.pass(2 * EVERY_MS + 10_000);
    expect(nodes.attempts).toHaveLength(4);
    expect(readdirSync(nodes.directory)).toHaveLength(4);
    expect(readdirSync(nodes.directory)).toEqual(expect.arrayContaining(before));
  });
});
