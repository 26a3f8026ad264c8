import { type Client, isClientError } from '@bellwether/client';
import { zxidText } from '@bellwether/zookeeper-files';
import { EXIT_USAGE } from '../../common/exit-codes.ts';
import { textTable } from '../../common/text/text-table.ts';
import { UserError } from '../../common/user-error.ts';
import { observe } from '../../remote/cluster-check/observation.ts';
import { loadBackup } from '../../tools/backup/loaded-backup.ts';
import {
  planSubtree,
  SavedTree,
  type SubtreeOptions,
  type SubtreePlan,
  SYSTEM_ROOT,
} from '../../tools/backup/subtree-plan.ts';
import { SubtreeWriter } from '../../tools/backup/subtree-writer.ts';
import { openInput } from '../../tools/migrate/input-file.ts';
import { isWithin } from '../../zookeeper/history/changes.ts';
import { AdminLink } from '../admin/admin-link.ts';
import { findAdmin } from '../admin/find-admin.ts';
import { findGroup } from '../admin/group-link.ts';
import { serversArgument } from '../arguments.ts';
import type { LiveRestoreOptions, Reporter } from '../backup/restore-cluster.ts';
import { affectedText, counted, planFields, planText } from '../backup/restore-text.ts';
import { confirm, UNCHANGED } from '../confirm.ts';
import { withClient } from '../with-client.ts';

export type SubtreeRestoreOptions = LiveRestoreOptions &
  Omit<SubtreeOptions, 'path'> & { readonly group?: string };

const SURVEY_MS_MAX = 5_000;
const RESUME = 'The subtree may be partly restored. Run the same command again to finish.';

/**
 * Shows what is missing from a subtree, asks for confirmation, and writes it.
 *
 * @returns the JSON report
 * @throws UserError; DataError; ZookeeperFileError
 */
export async function restoreSubtree(
  file: string,
  path: string,
  options: SubtreeRestoreOptions,
  { progress, say }: Reporter,
): Promise<object> {
  if (isWithin(path, SYSTEM_ROOT)) {
    throw new UserError(`${SYSTEM_ROOT} belongs to the servers, and is not restored`, EXIT_USAGE);
  }
  const input = await openInput(file);
  const { group, server } = await targetOf(options);
  const { state, summary } = await loadBackup(input, progress, group);
  const saved = new SavedTree(state);
  if (!saved.has(path)) {
    const zxid = zxidText(summary.zxid);
    throw new UserError(`the backup (zxid ${zxid}) has no persistent znode ${path}. ${UNCHANGED}`);
  }
  const using = <T>(work: (client: Client) => Promise<T>): Promise<T> =>
    withClient({ ...options, server }, work, explain);
  const plan = await using((client) => planSubtree(client, saved, { ...options, path }, progress));
  const fields = { ...planFields(summary), subtree: path, ...fieldsOf(plan, options) };
  say(`${planText(summary)}\n${textOf(plan, options)}`);
  const writes = plan.missing.count + plan.counters.size + fields.overwritten.count;
  if (options.check) return fields;
  if (writes === 0) {
    say(`There is nothing to restore at ${path}.`);
    return fields;
  }
  if (!options.yes) await confirm(`restore ${path}`, options);
  const vanished = await using(async (client) => {
    const writer = new SubtreeWriter(client, saved, progress);
    await writer.create(plan);
    await writer.advanceCounters(plan);
    if (options.overwrite) await writer.overwrite(plan);
    return writer.vanished;
  }).catch((error: unknown) => {
    throw error instanceof UserError ? new UserError(`${error.message}\n${RESUME}`) : error;
  });
  if (vanished.count > 0) {
    const what = `a parent was deleted meanwhile, or is ephemeral, for ${affectedText(vanished)}`;
    throw new UserError(`${what}\n${RESUME}`);
  }
  say(`Restored ${path}.`);
  return fields;
}

/** Finds the target group (`--group`, or else the one at `--server`) and its client addresses. */
async function targetOf(options: SubtreeRestoreOptions) {
  const { server, timeout } = options;
  const { answers } = await observe(server, Math.min(timeout, SURVEY_MS_MAX));
  const served = answers.find(({ view }) => view !== undefined)?.view?.group ?? null;
  const { group = served } = options;
  if (group === null || group === served) return { group, server };
  const admin = await findAdmin(options, "\nwith the group's port in --server, none is needed");
  const { servers } = await findGroup(new AdminLink(admin, options), group);
  const tls = server[0]?.tls;
  return {
    group,
    server: serversArgument(servers).map((one) => ({ ...one, ...(tls && { tls }) })),
  };
}

function fieldsOf(plan: SubtreePlan, { overwrite }: SubtreeRestoreOptions) {
  const { missing, different, ephemeral, equal, counters } = plan;
  const nothing = { count: 0, paths: [] };
  const [overwritten, kept] = overwrite ? [different, nothing] : [nothing, different];
  return { created: missing, overwritten, kept, ephemeral, equal, counters: counters.size };
}

function textOf(plan: SubtreePlan, { overwrite }: SubtreeRestoreOptions): string {
  const { missing, different, ephemeral, equal, counters } = plan;
  const rows = [['to create', affectedText(missing)]];
  if (overwrite) rows.push(['to overwrite', affectedText(different)]);
  else if (different.count > 0) {
    rows.push(['to keep', `${affectedText(different)} (other data or ACL: see --overwrite)`]);
  }
  if (ephemeral.count > 0) rows.push(['to keep', `${affectedText(ephemeral)} (now ephemeral)`]);
  if (counters.size > 0) {
    const steps = [...counters.values()].reduce((sum, short) => sum + short, 0);
    const by = `by ${steps.toLocaleString('en-US')} in all`;
    rows.push(['to advance', `${counted(counters.size, 'sequence counter')}, ${by}`]);
  }
  rows.push(['equal', counted(equal, 'znode')]);
  return `${textTable(rows).join('\n')}\n`;
}

function explain(error: Error): string | undefined {
  if (isClientError(error, 'noAuth')) {
    return `the ACLs deny this user at ${error.path} (noAuth): log in as its owner or a super user, with --auth or --sasl`;
  }
  if (isClientError(error, 'invalidACL')) {
    return `the servers refuse the ACL of ${error.path}: an x509 ACL can only be set by a client with a certificate (--cert)`;
  }
  return undefined;
}
