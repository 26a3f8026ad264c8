import { CLIENT_PORT_DEFAULT } from '../../common/addresses.ts';
import { EXIT_DONE, EXIT_USAGE } from '../../common/exit-codes.ts';
import { UserError } from '../../common/user-error.ts';
import { readSuperLogin } from '../../config/yaml/yaml-super-password.ts';
import { namedNodes } from '../../node/discovery/named-nodes.ts';
import { nameOf, type Server } from '../../remote/ask-word.ts';
import type { ClusterHealth } from '../../remote/cluster-check/cluster-health.ts';
import { stillInGroups } from '../../remote/cluster-check/member-verdict.ts';
import { resizeObstacle, restartObstacle } from '../../remote/cluster-check/resize-verdict.ts';
import type { Obstacle } from '../../remote/cluster-check/stop-verdict.ts';
import {
  commonClientPort,
  planJoin,
  explainReconfigError,
  stillLeaving,
} from '../../remote/member-change.ts';
import { withClient } from '../with-client.ts';
import { awaitMembers, INCOMPLETE } from './await-members.ts';
import type { MembersOptions } from './members.ts';

interface ResizeOptions extends MembersOptions {
  /** Client port of the new members. */
  readonly client?: number;
  /** Milliseconds to wait until the change is safe, and again until the removals are complete. */
  readonly wait: number;
  readonly passwordFile?: string;
  readonly dryRun: boolean;
  readonly upgradeCheck?: boolean;
  readonly spare?: number;
}

export interface ScaleOptions extends ResizeOptions {
  /** Peer address pattern: host:port with `{id}` in it. */
  readonly address: string;
  readonly firstId: number;
}

export interface SyncOptions extends ResizeOptions {
  readonly client: number;
  readonly peerPort: number;
}

interface Wanted {
  readonly id: number;
  readonly address: string;
  readonly client: number | undefined;
}

interface Resized {
  readonly members: readonly number[];
  readonly added: readonly number[];
  readonly removed: readonly number[];
}

/** Sets the members to `count` nodes with consecutive ids. @throws UserError if refused */
export async function scaleMembers(count: number, options: ScaleOptions): Promise<number> {
  const { firstId, address, client, server } = options;
  if (server.length === 0) return printResult({ members: [], added: [], removed: [] }, options);
  const ids = Array.from({ length: count }, (_, at) => firstId + at);
  const wanted = ids.map((id) => ({ id, address: address.replaceAll('{id}', `${id}`), client }));
  return printResult(await resize(wanted, options), options);
}

/** Sets the members to the nodes that `name` resolves to. @throws UserError if refused */
export async function syncMembers(name: string, options: SyncOptions): Promise<number> {
  const wanted = (await namedNodes(name, options.client)).map(({ id, host, port }) => {
    return { id, address: `${host}:${options.peerPort}`, client: port };
  });
  return printResult(await resize(wanted, options), options);
}

async function resize(wanted: readonly Wanted[], options: ResizeOptions): Promise<Resized> {
  const login = loginOf(options);
  const members = wanted.map(({ id }) => id);
  const { health, report, alone } = await awaitMembers(options, 'refused', (now) => {
    const restart = options.upgradeCheck ? restartObstacle(now, members, options.spare) : undefined;
    return resizeObstacle(now, members) ?? restart;
  });
  // A standalone node reports no member list.
  const present = report?.members.map(({ id }) => id) ?? [loneId(health)];
  const joining = wanted.filter(({ id }) => !present.includes(id));
  const removed = present.filter((id) => !members.includes(id));
  const resized = { members, added: joining.map(({ id }) => id), removed };
  const usual = commonClientPort((report ?? alone)?.members ?? []) ?? CLIENT_PORT_DEFAULT;
  const lines = joining.map(({ id, address, client }) => {
    const how = { client: String(client ?? usual), learner: false };
    return planJoin(id, address, how, report?.members ?? []).change.joining;
  });
  if (options.dryRun) return resized;
  if (lines.length + removed.length > 0) {
    // Change only the membership version that was checked.
    const fromConfig = report === undefined ? -1 : Number.parseInt(report.version, 16);
    // A node that is being replaced would stay if only its successor were removed.
    const leaving = [...removed, ...stillLeaving(health).filter((id) => !members.includes(id))];
    const change = { joining: lines.join(','), leaving: leaving.join(','), fromConfig };
    const server = serversThatStay(options.server, health, members);
    await withClient(
      { ...options, ...login, server },
      (client) => client.reconfig(change),
      explainReconfigError,
    );
  }
  await awaitMembers(options, INCOMPLETE, (now) => stillVoting(now, members));
  return resized;
}

/** Prefers servers that remain members: one that is removed may disconnect before it answers. */
function serversThatStay(
  named: readonly Server[],
  { nodes }: ClusterHealth,
  members: readonly number[],
): readonly Server[] {
  const staying = nodes.filter(
    ({ node, state }) => state === 'serving' && members.includes(node ?? -1),
  );
  const chosen = named.filter((one) => staying.some(({ clients }) => clients === nameOf(one)));
  return chosen.length > 0 ? chosen : named;
}

function loneId({ leader }: ClusterHealth): number {
  if (typeof leader?.node === 'number') return leader.node;
  throw new UserError('the server does not report its members: enable the four-letter word view');
}

function loginOf({ passwordFile }: ResizeOptions): { readonly auth?: string } {
  try {
    return passwordFile === undefined ? {} : { auth: readSuperLogin(passwordFile) };
  } catch (error) {
    throw new UserError(`--password-file ${passwordFile}: ${(error as Error).message}`, EXIT_USAGE);
  }
}

/** Stopping removed nodes too early may stop the majority that has to commit their removal. */
function stillVoting(health: ClusterHealth, members: readonly number[]): Obstacle | undefined {
  const advice = 'keep all nodes running, start the new ones, and run this again';
  if (health.leader === null) return { code: 'noLeader', reason: 'there is no leader', advice };
  const voting = health.nodes.filter(({ role, phase }) => role === 'voter' && phase !== null);
  const removedVoter = [health.leader, ...voting].find(
    ({ node }) => node !== null && !members.includes(node),
  );
  if (removedVoter)
    return { code: 'stillVoting', reason: `node ${removedVoter.node} still votes`, advice };
  // A group that was stranded earlier must not make every later run fail.
  const groups = health.groups?.filter(({ state }) => state !== 'down') ?? [];
  return stillInGroups({ ...health, groups }, (node) => !members.includes(node));
}

function printResult(resized: Resized, { json, dryRun }: ResizeOptions): number {
  const { members, added, removed } = resized;
  const would = dryRun ? 'would be ' : '';
  const lines = [
    ...(added.length > 0 ? [`${would}added: ${added.join(', ')}`] : []),
    ...(removed.length > 0 ? [`${would}removed: ${removed.join(', ')}`] : []),
    members.length > 0 ? `members: ${members.join(', ')}` : 'no node is running: nothing to do',
  ];
  process.stdout.write(`${json ? JSON.stringify(resized, undefined, 2) : lines.join('\n')}\n`);
  return EXIT_DONE;
}
