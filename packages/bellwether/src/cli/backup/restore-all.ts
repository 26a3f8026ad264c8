import { setTimeout as sleep } from 'node:timers/promises';
import {
  groupLabel,
  type Manifest,
  missingText,
  type SavedGroup,
} from '@bellwether/cluster/internal';
import { STANDARD_STREAM } from '@bellwether/storage';
import { zxidText } from '@bellwether/zookeeper-files';
import { EXIT_USAGE } from '../../common/exit-codes.ts';
import type { Progress } from '../../common/progress.ts';
import { serverIdOf } from '../../common/server-id.ts';
import { UserError } from '../../common/user-error.ts';
import { loadTree } from '../../tools/backup/loaded-backup.ts';
import { type Losses, lossesOf } from '../../tools/backup/losses.ts';
import { missingGroup } from '../../tools/migrate/group-names.ts';
import type { BackupSummary } from '../../zookeeper/backup-format/backup-reader.ts';
import {
  clusterBackupPath,
  openClusterBackup,
  timeStamp,
} from '../../zookeeper/backup-format/cluster-file.ts';
import type { InputFile } from '../../zookeeper/backup-format/file-content.ts';
import { BACKUP_LIMITS } from '../../zookeeper/backup-format/limits.ts';
import { AdminLink, AdminRefusal } from '../admin/admin-link.ts';
import { findAdmin } from '../admin/find-admin.ts';
import { confirm, UNCHANGED } from '../confirm.ts';
import { saveAll } from './backup-all.ts';
import { missingRows, nameOfGroup } from './cluster-text.ts';
import {
  checkRestore,
  type LiveRestoreOptions,
  savingPresent,
  sendTree,
  type Reporter,
} from './restore-cluster.ts';
import { counted, planFields, planText } from './restore-text.ts';

export interface RestoreAllOptions extends LiveRestoreOptions {
  /** Only this named group. */
  readonly group?: string;
}

interface GroupPlan {
  readonly name: string | null;
  readonly backup: BackupSummary;
  /** Undefined for a group that the cluster lacks. */
  readonly losses: Losses | undefined;
}

interface Plan {
  readonly groups: readonly GroupPlan[];
  /** For each group that the cluster lacks, the query that adds it. */
  readonly additions: ReadonlyMap<string, URLSearchParams>;
  /** The groups of the cluster that are not restored. */
  readonly untouched: readonly string[];
  /** The groups that were down when the backup was taken. */
  readonly lacking: Manifest['missing'];
}

const POLL_MS = 100;

/**
 * Restores a whole-cluster backup into the running cluster, group by group. First shows what will
 * be lost, asks for confirmation and saves the current state.
 *
 * @returns the JSON report
 */
export async function restoreAll(
  file: InputFile,
  options: RestoreAllOptions,
  { progress, say }: Reporter,
): Promise<object> {
  const link = await linkOf(options);
  const plan = await planOf(file, link, options, progress);
  say(textOf(plan));
  const { untouched } = plan;
  const groups = plan.groups.map(({ name, backup, losses }) => {
    return { name, isNew: losses === undefined, ...planFields(backup, losses) };
  });
  if (options.check) return { groups, untouched };
  const what = options.group === undefined ? 'these groups' : `group ${options.group}`;
  if (!options.yes) await confirm(`replace all znodes of ${what}`, options);
  const saved = await savingPresent(file, options.save, {
    name: `before-restore-${timeStamp()}.backup`,
    pathOf: clusterBackupPath,
    write: (path) =>
      link.cluster(options.group, (image) => {
        const { missing = [] } = image.manifest;
        const unsaved = missing.filter(({ name }) => !untouched.includes(name));
        if (unsaved.length > 0) throw new UserError(`${missingText(unsaved)}\n${UNCHANGED}`);
        return saveAll(image, path, progress);
      }),
  });
  say(`The current state was saved to ${saved === STANDARD_STREAM ? 'standard output' : saved}.`);
  const results = await carryOut(plan, file, link, options, { progress, say });
  return { groups: groups.map((it) => ({ ...it, ...results.get(it.name) })), untouched, saved };
}

async function linkOf(options: RestoreAllOptions): Promise<AdminLink> {
  const link = new AdminLink(await findAdmin(options), options);
  if (link.group === null || link.group === options.group) return link.ofGroup(null);
  const advice = `add --group ${link.group} to restore it alone, or name the default group's port`;
  throw new UserError(`the server belongs to group ${link.group}: ${advice}`, EXIT_USAGE);
}

/** Holds one tree of the backup in memory at a time. Reading it to its end verifies the file. */
async function planOf(
  file: InputFile,
  link: AdminLink,
  options: RestoreAllOptions,
  progress: Progress,
): Promise<Plan> {
  const { manifest, parts } = await openClusterBackup(file, progress);
  const isWanted = (name: string | null): boolean => name === (options.group ?? name);
  const wanted = manifest.groups.filter(({ name }) => isWanted(name));
  if (options.group !== undefined && wanted.length === 0) {
    const names = manifest.groups.map(({ name }) => name);
    throw missingGroup(file.path, options.group, names);
  }
  const cluster = await link.manifest();
  const present = new Set<string | null>([null, ...cluster.groups.map(({ name }) => name)]);
  const groups: GroupPlan[] = [];
  for await (const part of parts) {
    const { group: name } = part;
    if (!isWanted(name)) continue;
    const tree = await loadTree(part);
    const compare = async (own: AdminLink): Promise<Losses> => {
      await checkRestore(own, options);
      return await own.snapshot((content) => lossesOf(tree, content, progress));
    };
    const losses = present.has(name) ? await about(name, compare(link.ofGroup(name))) : undefined;
    groups.push({ name, backup: tree.summary, losses });
  }
  const missing = wanted.filter(({ name }) => !present.has(name));
  const restored = new Set(wanted.map(({ name }) => name));
  return {
    groups,
    lacking: manifest.missing,
    additions: new Map(missing.map((group) => [group.name, additionOf(group, cluster)])),
    untouched: cluster.groups.map(({ name }) => name).filter((name) => !restored.has(name)),
  };
}

/** The group gets its former nodes if all of them are members, and every node otherwise. */
function additionOf({ name, nodes, portOffset }: SavedGroup, cluster: Manifest): URLSearchParams {
  const query = new URLSearchParams({
    add: name,
    port: `${(cluster.basePort ?? 0) + (portOffset ?? 0)}`,
  });
  if (nodes?.every((id) => cluster.members.includes(id))) {
    query.set('nodes', nodes.map(serverIdOf).join(','));
  }
  return query;
}

function textOf({ groups, additions, untouched, lacking }: Plan): string {
  const sections = groups.map(({ name, backup, losses }) => {
    const query = additions.get(name ?? '');
    const nodes = query?.has('nodes') ? `nodes ${query.get('nodes')}` : 'all nodes';
    const added =
      query === undefined ? '' : `, to be added at port ${query.get('port')} on ${nodes}`;
    return `group ${nameOfGroup(name)}${added}\n${planText(backup, losses).replaceAll(/^(?=.)/gm, '  ')}`;
  });
  const others = untouched.length === 0 ? [] : [`left unchanged: ${untouched.join(', ')}\n`];
  const lacks = missingRows(lacking).map(([, text]) => `the backup lacks ${text}\n`);
  return [...sections, ...lacks, ...others].join('\n');
}

/** The default group is restored last, because its ACLs authorize the other steps. */
async function carryOut(
  { groups, additions }: Plan,
  file: InputFile,
  link: AdminLink,
  options: RestoreAllOptions,
  { progress, say }: Reporter,
): Promise<ReadonlyMap<string | null, object>> {
  const results = new Map<string | null, object>();
  const added: string[] = [];
  try {
    for (const [name, query] of additions) {
      await about(name, link.groups(query));
      added.push(name);
    }
    for (const name of added) await about(name, untilRestorable(link.ofGroup(name), options));
    const named = groups.filter(({ name }) => name !== null);
    for (const pass of [named, groups.filter(({ name }) => name === null)]) {
      const plans = new Map(pass.map((plan) => [plan.name, plan]));
      if (plans.size === 0) continue;
      for await (const { group, chunks } of (await openClusterBackup(file, progress)).parts) {
        const plan = plans.get(group);
        if (plan === undefined) continue;
        const zxids = { backup: plan.backup.zxid, present: plan.losses?.present.zxid ?? 0 };
        const { zxid, sessionsEnded } = await about(
          group,
          sendTree(link.ofGroup(group), chunks, zxids, options),
        );
        results.set(group, { zxid: zxidText(zxid), sessionsEnded });
        const ended = counted(sessionsEnded, 'session');
        say(`Restored ${groupLabel(group)} at zxid ${zxidText(zxid)}; ${ended} ended.`);
        if (plans.delete(group) && plans.size === 0) break;
      }
    }
  } catch (error) {
    if (!(error instanceof UserError) || results.size + added.length === 0) throw error;
    const done = [...results.keys()].map(nameOfGroup).join(', ') || 'none';
    const state = `Groups added: ${added.join(', ') || 'none'}; restored: ${done}.`;
    const message = error.message.replace(`\n${UNCHANGED}`, '');
    throw new UserError(`${message}\n${state} Run the command again to finish.`);
  }
  return results;
}

/** A new group has to open on its nodes and elect a leader. */
async function untilRestorable(link: AdminLink, options: RestoreAllOptions): Promise<void> {
  const endMs = performance.now() + BACKUP_LIMITS.newGroupMsMax;
  for (;;) {
    try {
      return await checkRestore(link, options);
    } catch (error) {
      const mayPass = error instanceof AdminRefusal && [409, 503].includes(error.httpStatus ?? 0);
      if (!mayPass || performance.now() > endMs) throw error;
      await sleep(POLL_MS);
    }
  }
}

/** Prefixes an error message with the group's name. */
async function about<T>(group: string | null, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (!(error instanceof UserError) || error.message.includes(groupLabel(group))) throw error;
    throw new UserError(`${groupLabel(group)}: ${error.message}`);
  }
}
