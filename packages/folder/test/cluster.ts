/* Replicas of one folder in this process, with a log in memory in place of the consensus. */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ClusterError } from '@bellwether/cluster';
import { removeDirectory, whyNoLinux } from '@bellwether/testbed';
import type { Follower } from '../src/follower/follower.ts';
import type { Program } from '../src/follower/session.ts';
import { FOLDER_LIMITS } from '../src/limits.ts';
import type { Notice } from '../src/notices.ts';
import { FolderReplica, type ReplicaOptions } from '../src/replica.ts';
import type { Outcome } from '../src/state/folder-state.ts';
import { saveFolder } from '../src/state/save-folder.ts';

export const WHY_NO_FOLDERS = whyNoLinux('inotify');

/** It has no process that could be paused. */
export const THIS_PROCESS: Program = { pause() {}, resume() {}, pids: () => [process.pid] };

/** Returns a function that restores the limits. */
export function lowerLimits(limits: Partial<Record<keyof typeof FOLDER_LIMITS, number>>) {
  const before = { ...FOLDER_LIMITS };
  Object.assign(FOLDER_LIMITS, limits);
  return (): void => void Object.assign(FOLDER_LIMITS, before);
}

export class Member {
  readonly folder: string;
  readonly state: string;
  readonly notices: Notice[] = [];
  replica!: FolderReplica;
  follower: Follower | undefined;
  applied = 0;
  isUp = false;

  constructor(directory: string) {
    this.folder = join(directory, 'data');
    this.state = join(directory, 'state');
    for (const it of [this.folder, this.store]) fs.mkdirSync(it, { recursive: true });
  }

  get store(): string {
    return join(this.state, 'store');
  }

  at(path: string): string {
    return join(this.folder, path);
  }

  /** The files that it has set aside, below their folder's name. */
  setAside(): Record<string, string> {
    const kept = this.notices.flatMap((it) => (it.type === 'setAside' ? [it] : []));
    const pairs = kept.map(({ path, kept: directory }) => {
      const name = path.slice(this.folder.length + 1);
      return [name, fs.readFileSync(join(directory, 'data', name), 'utf8')];
    });
    return Object.fromEntries(pairs) as Record<string, string>;
  }
}

export class TestCluster {
  readonly directory: string;
  readonly members: readonly [Member, Member];
  readonly log: Uint8Array[] = [];
  /** Awaited before a command is committed. If it returns 'unknown', its result is lost. */
  beforeCommit: () => Promise<'unknown' | void> = () => nextTurn();
  readonly #options: Partial<ReplicaOptions>;
  #work: Promise<unknown> = Promise.resolve();
  #token = 0;
  #copies = 0;

  constructor(options: Partial<ReplicaOptions> = {}, base = tmpdir()) {
    this.directory = fs.realpathSync(fs.mkdtempSync(join(base, 'bellwether-folder-')));
    this.#options = options;
    this.members = [new Member(join(this.directory, 'a')), new Member(join(this.directory, 'b'))];
  }

  get loggedBytes(): number {
    return this.log.reduce((sum, it) => sum + it.length, 0);
  }

  /** Starts both, and makes the first one active. */
  async start(program?: Program): Promise<Follower> {
    for (const it of this.members) await this.up(it);
    return this.activate(this.members[0], program);
  }

  async up(member: Member): Promise<void> {
    const replica = new FolderReplica({
      folders: [{ name: 'data', path: member.folder }],
      exclude: [],
      ownDirectories: [member.state],
      stateDirectory: member.state,
      isShared: false,
      onNotice: (notice) => member.notices.push(notice),
      ...this.#options,
    });
    await this.#inTurn(async () => {
      member.replica = replica;
      member.applied = await replica.machine.open(member.store);
      member.isUp = true;
      await this.#catchUp(member);
    });
    replica.start({ propose: (command) => this.#propose(member, Buffer.from(command)) });
    if (this.members.some((it) => it.follower !== undefined)) replica.discardEdits();
  }

  /** With 'crash', its store goes back to the last checkpoint. */
  async down(member: Member, how: 'stop' | 'crash'): Promise<void> {
    const { machine } = member.replica;
    await member.replica.close();
    member.follower = undefined;
    await this.#inTurn(async () => {
      member.isUp = false;
      if (how === 'crash') await machine.store!.close();
      if (how === 'crash') machine.store!.checkpoint = () => Promise.resolve();
      if (how === 'crash') machine.store!.close = () => Promise.resolve();
      await machine.close();
    });
  }

  async activate(member: Member, program = THIS_PROCESS, version = 0): Promise<Follower> {
    const takeover = { token: ++this.#token, replica: 'one', version, program, approve() {} };
    member.follower = await member.replica.activate(takeover);
    member.follower.start(version);
    for (const it of this.members) if (it.isUp && it !== member) it.replica.discardEdits();
    return member.follower;
  }

  async deactivate(member: Member): Promise<void> {
    await member.replica.deactivate();
    member.follower = undefined;
  }

  /** Replaces a member's store with the other's snapshot, as a repair does. */
  repair(member: Member): Promise<void> {
    const { machine } = member.replica;
    const source = this.members.find((it) => it !== member)!;
    return this.#inTurn(async () => {
      await machine.close();
      removeDirectory(member.store);
      fs.mkdirSync(member.store);
      await machine.restore(source.replica.machine.snapshot(), member.store);
      member.applied = await machine.open(member.store);
    });
  }

  /** Writes what a successor would get at this moment into a new folder. */
  async copy(member = this.members.find((it) => it.isUp)!): Promise<string> {
    const directory = join(this.directory, `copy-${++this.#copies}`);
    fs.mkdirSync(directory);
    await saveFolder(member.replica.machine.snapshot(), directory);
    return join(directory, 'data');
  }

  async destroy(): Promise<void> {
    this.beforeCommit = () => nextTurn();
    for (const it of this.members) if (it.isUp) await this.down(it, 'stop');
    removeDirectory(this.directory);
  }

  #propose(origin: Member, command: Uint8Array): Promise<Outcome> {
    return this.#inTurn(async () => {
      const fate = await this.beforeCommit();
      this.log.push(command);
      const outcomes = new Map<Member, Outcome | undefined>();
      for (const it of this.members) if (it.isUp) outcomes.set(it, await this.#catchUp(it));
      if (new Set([...outcomes.values()].map((it) => JSON.stringify(it))).size > 1)
        throw new Error('the replicas differ');
      if (fate !== 'unknown') return outcomes.get(origin)!;
      throw new ClusterError('OUTCOME_UNKNOWN', 'the result is lost', { indeterminate: true });
    });
  }

  async #catchUp(member: Member): Promise<Outcome | undefined> {
    const { machine } = member.replica;
    let outcome: Outcome | undefined;
    for (const command of this.log.slice(member.applied)) {
      const index = ++member.applied;
      outcome = machine.apply(command, { index, term: 1, origin: 1, timeMs: 0 });
      await machine.commit(index);
      machine.store!.tree.checkInvariants();
    }
    return outcome;
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#work.then(work);
    this.#work = result.catch(() => undefined);
    return result;
  }
}
