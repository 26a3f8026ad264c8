import { groupLabel } from '@bellwether/cluster/internal';
import { type Coordinator, freeze } from '@bellwether/coordination';
import { zxidText } from '@bellwether/zookeeper-files';
import { EXIT_USAGE } from '../../common/exit-codes.ts';
import type { Progress } from '../../common/progress.ts';
import { UserError } from '../../common/user-error.ts';
import { emptyTree } from '../../tools/backup/loaded-backup.ts';
import { lossesOf } from '../../tools/backup/losses.ts';
import { missingGroup } from '../../tools/migrate/group-names.ts';
import { backupOf } from '../../zookeeper/backup-format/backup-content.ts';
import { AdminLink } from '../admin/admin-link.ts';
import type { ClusterOptions } from '../admin/admin-options.ts';
import { findAdmin } from '../admin/find-admin.ts';
import { checkRestore, sendTree } from '../backup/restore-cluster.ts';
import { affectedText, counted } from '../backup/restore-text.ts';
import { UNCHANGED } from '../confirm.ts';

export interface GroupOptions extends ClusterOptions {
  readonly group?: string;
  /** Members that are down, and that the operator confirms to support restores. */
  readonly absent?: readonly number[];
}

/** A group of a running cluster that has nothing to lose to an import. */
export class EmptyGroup {
  readonly #link: AdminLink;
  readonly #options: GroupOptions;
  readonly #progress: Progress;

  private constructor(link: AdminLink, options: GroupOptions, progress: Progress) {
    this.#link = link;
    this.#options = options;
    this.#progress = progress;
  }

  /** Without `options.group`, it is the group at the given port. @throws UserError */
  static async find(options: GroupOptions, progress: Progress): Promise<EmptyGroup> {
    const link = new AdminLink(await findAdmin(options, ''), options);
    const name = options.group ?? link.group;
    if (link.group !== null && link.group !== name) {
      const advice = `name the port of group ${name} or of the default group`;
      throw new UserError(`the server belongs to group ${link.group}: ${advice}`, EXIT_USAGE);
    }
    if (name !== link.group) await checkExists(link, name!);
    const group = new EmptyGroup(link.ofGroup(name), options, progress);
    await checkRestore(group.#link, options);
    await group.#checkIsEmpty();
    return group;
  }

  /** The address of the admin server. */
  get cluster(): string {
    return this.#link.name;
  }

  /** Undefined for the default group. */
  get name(): string | undefined {
    return this.#link.group ?? undefined;
  }

  /**
   * Replaces the group's tree in one step.
   *
   * @returns the zxid of that step
   * @throws UserError, which says whether it may have happened
   */
  async fill(coordinator: Coordinator): Promise<string> {
    const { zxid: backup, bytes, chunks } = await backupOf(freeze(coordinator));
    // Reading the ensemble may have taken a long time.
    const present = await this.#checkIsEmpty();
    const progress = this.#progress;
    progress.begin('importing', bytes);
    async function* counting(): AsyncGenerator<Uint8Array> {
      for await (const chunk of chunks) {
        progress.add(chunk.length);
        yield chunk;
      }
    }
    const zxids = { backup, present };
    return zxidText((await sendTree(this.#link, counting(), zxids, this.#options)).zxid);
  }

  /** @returns the group's zxid */
  async #checkIsEmpty(): Promise<number> {
    const { present, deleted, changed } = await this.#link.snapshot((content) =>
      lossesOf(emptyTree(), content, this.#progress),
    );
    const label = groupLabel(this.#link.group);
    const used = [deleted, changed].find(({ count }) => count > 0);
    if (used !== undefined) {
      const advice = 'Create a new group with "bellwether groups add NAME", and import into that.';
      throw new UserError(`${label} is not empty (${affectedText(used)})\n${advice} ${UNCHANGED}`);
    }
    if (present.sessions === 0) return present.zxid;
    const sessions = counted(present.sessions, 'session');
    throw new UserError(`${label} has ${sessions}: stop its clients first\n${UNCHANGED}`);
  }
}

async function checkExists(link: AdminLink, name: string): Promise<void> {
  const names = (await link.groups()).map((group) => group.name);
  if (names.includes(name)) return;
  const { message } = missingGroup('the cluster', name, names);
  throw new UserError(`${message}\nCreate it with "bellwether groups add ${name}".`);
}
