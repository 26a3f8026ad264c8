/*
 * Installs a state as a node's data. Everything happens inside dataDir, which may be a mount point.
 *
 * | on disk                       | at the next start of `follow`                     |
 * |-------------------------------|---------------------------------------------------|
 * | staged/ without takeover.json | incomplete: the node follows                      |
 * | staged/takeover.json          | complete: it follows, and accepts `serve`         |
 * | takeover.json                 | decided: the rest of staged/ moves up; it serves  |
 */
import {
  accessSync,
  constants,
  createReadStream,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
} from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import type { ImportedState } from '@bellwether/coordination';
import { findDirectoryOwner, PRIVATE_FILE, RealFileSystem } from '@bellwether/storage';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';
import { unimportedData } from '../../zookeeper/reports/unimported-data.ts';
import type { ServerConfig } from '../../zookeeper/server-config.ts';
import { writeInitialDirectory } from '../migrate/initial-directory.ts';
import { coordinatorOf } from './last-state.ts';
import type { Plan } from './commands.ts';

const DURABLE_AND_PRIVATE = { ...PRIVATE_FILE, flush: true };
const PLAN_FILE = 'takeover.json';
const STAGED = 'staged';
const STAGED_OR_UNFINISHED = /^staged(\.\d+\.tmp)?$/;

/** A node's staged files, which nodes with a different state can fetch. */
export interface StagedFiles {
  list(plan: Plan): Promise<readonly string[]>;
  open(plan: Plan, name: string): Promise<Readable>;
}

export class Staging implements StagedFiles {
  readonly #config: ServerConfig;
  readonly #directory: string;
  readonly #fileSystem = new RealFileSystem();

  constructor(config: ServerConfig) {
    this.#config = config;
    this.#directory = join(config.dataDir, STAGED);
  }

  /** Completes a decided takeover, and returns its plan; undefined if there is none. */
  recover(): Plan | undefined {
    const plan = planIn(this.#config.dataDir);
    if (plan !== undefined && existsSync(this.#directory)) this.#moveUp();
    return plan;
  }

  /** @throws DataError if a node has already run here; the system's error if it is not writable */
  checkIsUnused(): void {
    const { dataDir, dataLogDir = dataDir } = this.#config;
    for (const directory of [dataDir, dataLogDir]) {
      this.#fileSystem.makeDirectory(directory);
      accessSync(directory, constants.W_OK);
      if (findDirectoryOwner(this.#fileSystem, directory) === undefined) continue;
      throw new DataError(
        `${directory} already has Bellwether data: a takeover needs an empty node`,
      );
    }
  }

  /** @throws DataError if the cluster has moved back to ZooKeeper since this takeover */
  checkIsCurrent({ index }: Plan): void {
    const newer = unimportedData(this.#config, index);
    if (newer === undefined) return;
    throw new DataError(
      `${this.#config.dataDir} is from an earlier takeover, and ZooKeeper has written to ${newer} ` +
        'since: move the first away to take over again, or the second to serve the older data',
    );
  }

  has(plan: Plan): boolean {
    return isDeepStrictEqual(planIn(this.#directory), plan);
  }

  async write(plan: Plan, state: ImportedState, progress: Progress): Promise<void> {
    this.#clear();
    const { clusterId } = this.#config;
    const initial = {
      coordinator: coordinatorOf(state, plan.index),
      clusterId,
      origin: 'import',
      timeMs: plan.timeMs,
    } as const;
    await writeInitialDirectory(this.#directory, initial, progress);
    await this.#seal(plan);
  }

  async fetch(plan: Plan, from: StagedFiles): Promise<void> {
    this.#clear();
    this.#fileSystem.makeDirectory(this.#directory);
    for (const name of await from.list(plan)) {
      if (!/^\w[\w.-]*$/.test(name)) throw new DataError(`"${name}" is not a valid file name`);
      await writeFile(
        join(this.#directory, name),
        await from.open(plan, name),
        DURABLE_AND_PRIVATE,
      );
    }
    await this.#seal(plan);
  }

  async list(plan: Plan): Promise<readonly string[]> {
    this.#checkHas(plan);
    return readdirSync(this.#directory).filter((name) => name !== PLAN_FILE);
  }

  async open(plan: Plan, name: string): Promise<Readable> {
    if (!(await this.list(plan)).includes(name)) throw new DataError(`"${name}" is not staged`);
    return createReadStream(join(this.#directory, name));
  }

  /** @throws DataError unless exactly this plan is staged */
  commit(plan: Plan): void {
    this.#checkHas(plan);
    this.checkIsUnused();
    renameSync(join(this.#directory, PLAN_FILE), join(this.#config.dataDir, PLAN_FILE));
    this.#fileSystem.syncDirectory(this.#config.dataDir);
    this.#moveUp();
  }

  #checkHas(plan: Plan): void {
    if (!this.has(plan))
      throw new DataError(`${this.#directory} does not have the same state as the other nodes`);
  }

  async #seal(plan: Plan): Promise<void> {
    const file = join(this.#directory, PLAN_FILE);
    await writeFile(`${file}.tmp`, `${JSON.stringify(plan, undefined, 2)}\n`, DURABLE_AND_PRIVATE);
    renameSync(`${file}.tmp`, file);
    this.#fileSystem.syncDirectory(this.#directory);
    this.#fileSystem.syncDirectory(this.#config.dataDir);
  }

  #moveUp(): void {
    const { dataDir } = this.#config;
    for (const name of readdirSync(this.#directory))
      renameSync(join(this.#directory, name), join(dataDir, name));
    this.#fileSystem.syncDirectory(dataDir);
    this.#clear();
  }

  /** Remove the plan first: its presence means that the rest is complete. */
  #clear(): void {
    rmSync(join(this.#directory, PLAN_FILE), { force: true });
    const { dataDir } = this.#config;
    for (const name of readdirSync(dataDir).filter((each) => STAGED_OR_UNFINISHED.test(each))) {
      rmSync(join(dataDir, name), { recursive: true, force: true });
    }
  }
}

function planIn(directory: string): Plan | undefined {
  const file = join(directory, PLAN_FILE);
  if (!existsSync(file)) return undefined;
  const text = readFileSync(file, 'utf8');
  try {
    return JSON.parse(text) as Plan;
  } catch {
    throw new DataError(`${file} is damaged: copy it from another node`);
  }
}
