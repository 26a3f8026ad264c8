import { writeFileSync } from 'node:fs';
import { sleep } from '@bellwether/basics';
import { ComparisonFile, type KeptReplica } from '@bellwether/cluster/internal';
import { ReplicaLink } from '../../app/scripts/script/replica-link.ts';
import type { AdminRequest } from '../../app/scripts/protocol.ts';
import { EXIT_DONE, EXIT_USAGE } from '../../common/exit-codes.ts';
import { UserError } from '../../common/user-error.ts';
import type { AppHealth } from '../../remote/cluster-check/app-health.ts';
import type { GroupHealth } from '../../remote/cluster-check/group-health.ts';
import { groupTitle, type ReplicaNames, Voice } from '../../remote/cluster-check/wording/voice.ts';
import { folderIn } from '../../tools/backup/stored-folder.ts';
import { storedGroup } from '../../tools/backup/stored-group.ts';
import { confirm, UNCHANGED } from '../confirm.ts';
import { removingOnSignal, withFileErrors } from '../file-work.ts';
import { jsonForTerminal, nameForTerminal } from '../keys/text.ts';
import { askReplica, replicasOf, rethrowForUser, type TimedAppOptions } from './app-link.ts';

export interface KeepOptions extends TimedAppOptions {
  readonly database?: string;
  readonly from?: string;
  readonly yes: boolean;
  readonly json: boolean;
}

type Kept = KeptReplica & { readonly kept: number; readonly names?: ReplicaNames };

const ANSWER_MS = 10_000;
const POLL_MS = 100;

/** @throws UserError */
export async function runKeep(replica: string | undefined, options: KeepOptions): Promise<number> {
  const { from, json } = options;
  if ((replica === undefined) === (from === undefined)) {
    throw new UserError('name the replica to keep: either REPLICA or --from DIR', EXIT_USAGE);
  }
  const result = await (from === undefined
    ? keepInApp(replica!, options).catch(rethrowForUser)
    : withFileErrors(() => keepDirectory(from, options)));
  const { kept, copied, pending, names } = result;
  const voice = new Voice('embedded', names);
  const lines = [
    `Kept the data of ${voice.name({ node: kept })}.`,
    ...copied.map(
      (node) => `Copied to ${voice.name({ node })}, whose former data is in its damaged/ folder.`,
    ),
    ...pending.map(
      (node) => `Not copied yet to ${voice.name({ node })}, which does that when it can.`,
    ),
  ].map(nameForTerminal);
  process.stdout.write(`${json ? jsonForTerminal(result, 2) : lines.join('\n')}\n`);
  return EXIT_DONE;
}

async function keepInApp(replica: string, options: KeepOptions): Promise<Kept> {
  const replicas = await replicasOf(options);
  const question = { type: 'health', timeoutMs: ANSWER_MS / 2 } as const;
  const { groups = [], names } = (await askReplica(replicas, question, ANSWER_MS)) as AppHealth;
  const group = divergedAmong(groups, options.database);
  const nodes = group.members.map(({ node }) => node);
  const node = nodes.find((id) => names[id] === replica) ?? nodes.find((id) => `${id}` === replica);
  if (node === undefined) {
    const choice = nodes.map((id) => names[id] ?? id).join(', ');
    throw new UserError(
      nameForTerminal(`there is no replica ${replica}: choose among ${choice}`),
      EXIT_USAGE,
    );
  }
  if (!options.yes) await confirm(`replace ${groupTitle(group)} on all other replicas`, options);
  const link = new ReplicaLink(replicas, { service: 'admin' });
  const request: AdminRequest = { type: 'keepReplica', name: group.name, node };
  try {
    const result = await link.call('write', request, { timeoutMs: options.timeout });
    return { kept: node, ...(result as KeptReplica), names };
  } finally {
    await link.close();
  }
}

function divergedAmong(groups: readonly GroupHealth[], name: string | undefined): GroupHealth {
  const named = groups.filter((it) => name === undefined || it.name === name);
  const diverged = named.filter(({ divergence }) => divergence);
  if (diverged.length === 1) return diverged[0]!;
  if (named.length === 0) throw new UserError('the application has no such database or group');
  if (diverged.length === 0)
    throw new UserError(`the replicas are not known to differ. ${UNCHANGED}`);
  const choice = diverged.map((it) => it.name).join(' or ');
  throw new UserError(`several differ: choose ${choice} with --database`, EXIT_USAGE);
}

/** The replica looks for the request while it knows of a difference. */
async function keepDirectory(from: string, options: KeepOptions): Promise<Kept> {
  const folder = options.database === undefined ? await folderIn(from) : undefined;
  const { directory, group } = folder ?? storedGroup(from, options.database);
  const file = new ComparisonFile(directory, group);
  if (!file.load()?.differences.length) {
    throw new UserError(`the replica in ${directory} is not known to differ. ${UNCHANGED}`);
  }
  if (!options.yes) await confirm('replace the data of all other replicas', options);
  const choice = () => file.load()?.choice;
  const earlierMs = choice()?.timeMs;
  const isChosen = (): boolean => choice()?.timeMs !== earlierMs;
  writeFileSync(file.requestPath, '');
  await removingOnSignal(file.requestPath, () => until(isChosen, ANSWER_MS));
  if (file.takeRequest()) {
    const causes = 'it is not running, or another replica has been chosen';
    throw new UserError(`the replica in ${directory} did not react: ${causes}. ${UNCHANGED}`);
  }
  if (!isChosen())
    throw new UserError(
      `the replica in ${directory} has the request, but cannot record its progress: see its log`,
    );
  const pending = () => choice()!.nodes.filter((id) => !choice()!.copied.includes(id));
  if (!options.json) process.stderr.write('Waiting for the copies. They continue after Ctrl-C.\n');
  await until(() => pending().length === 0, options.timeout);
  return { kept: choice()!.keep, copied: choice()!.copied, pending: pending() };
}

async function until(isDone: () => boolean, timeoutMs: number): Promise<void> {
  const endMs = performance.now() + timeoutMs;
  while (!isDone() && performance.now() < endMs) await sleep(POLL_MS);
}
