import { UserError } from '../../common/user-error.ts';
import { type AdminEndpoint, namedEndpoint } from '../../remote/admin/admin-endpoint.ts';
import { askAdmin, fieldsOf } from '../../remote/admin/ask-admin.ts';
import { nameOf, type Server } from '../../remote/ask-word.ts';
import type { ClusterHealth } from '../../remote/cluster-check/cluster-health.ts';
import { stateText } from '../../remote/cluster-check/node-health.ts';
import { NoAnswer } from '../../remote/no-answer.ts';
import type { AdminOptions } from '../admin/admin-options.ts';
import { findLeaderAdmin } from '../admin/leader-admin.ts';

export interface TransferOptions extends AdminOptions {
  /** Admin servers to try, instead of the one that the leader reports. */
  readonly admin?: readonly Server[];
  /** The admin server to fall back to when `--server` was not given and no leader is found. */
  readonly usualAdmin?: Server;
  /** Id of the new leader. */
  readonly to?: number;
  /** URL path prefix of the admin commands. */
  readonly path: string;
  readonly json: boolean;
}

interface Answer {
  readonly error: string | null;
  /** Equals `noLeader` if no leader is known. */
  readonly leader?: number;
  /** The id that stands for "no leader"; 0 if absent. */
  readonly noLeader?: number;
  /** The requested node was already the leader. */
  readonly already?: true | undefined;
}

/** The leader after the transfer. */
type NewLeader = Pick<Answer, 'already'> & { readonly leader: number };

/**
 * Transfers leadership.
 *
 * @returns 0 once the new leader has taken over
 * @throws UserError with the reason for a failure
 */
export async function transfer(options: TransferOptions): Promise<number> {
  const { admin } = options;
  const { leader, already = false } = await (admin === undefined
    ? transferByLeader(options)
    : transferByAny(admin, options));
  // Released output: scripts compare this line exactly.
  const words = `node ${leader} leads${already ? ' already' : ''}`;
  const text = options.json ? JSON.stringify({ leader }, undefined, 2) : words;
  process.stdout.write(`${text}\n`);
  return 0;
}

/** Finds the leader, and asks its admin server. @throws UserError */
export async function transferByLeader(options: TransferOptions): Promise<NewLeader> {
  const { to, usualAdmin } = options;
  const found = await findLeaderAdmin(options).catch(async (error: unknown) => {
    if (usualAdmin === undefined) throw error;
    return await transferByAny([usualAdmin], options).catch(() => Promise.reject(error));
  });
  if ('leader' in found) return found;
  const { health, endpoint } = found;
  // An earlier attempt may have succeeded although its response was lost.
  if (to !== undefined && to === health.leader?.node) return { leader: to, already: true };
  if (to !== undefined) checkSuccessor(to, health);
  const answer = await askToHandOver(endpoint, options);
  if (answer.error === null) return ledBy(answer);
  throw new UserError(`node ${health.leader?.node} did not transfer leadership: ${answer.error}`);
}

const ledBy = ({ leader = 0, already }: Answer): NewLeader => ({ leader, already });

/** @throws UserError if the node cannot become leader */
function checkSuccessor(id: number, { nodes }: ClusterHealth): void {
  const successor = nodes.find(({ node }) => node === id);
  if (successor === undefined) {
    const ids = nodes.map(({ node }) => node).join(', ');
    throw new UserError(`there is no node ${id}: the members are ${ids}`);
  }
  if (successor.role === 'learner') {
    throw new UserError(`node ${id} can't lead: it is a learner, which has no vote`);
  }
  if (successor.state === 'silent') {
    throw new UserError(`node ${id} can't lead: ${stateText(successor)}`);
  }
}

/** Tries each admin server until it reaches the leader's. */
async function transferByAny(
  servers: readonly Server[],
  options: TransferOptions,
): Promise<NewLeader> {
  const reasons: string[] = [];
  for (const server of servers) {
    const answer = await askToHandOver(namedEndpoint(server, options.path, options), options);
    const { error, leader, noLeader = 0 } = answer;
    if (error === null) return ledBy(answer);
    const isKnown = leader !== undefined && leader !== noLeader;
    const who = isKnown
      ? `node ${leader} is the leader; add its admin server`
      : 'no leader is known';
    const hint = error === 'not leading' ? `: ${who}` : '';
    reasons.push(`${nameOf(server)}: ${error}${hint}`);
    if (error !== 'not leading') break;
  }
  throw new UserError(reasons.join('\n'));
}

async function askToHandOver(endpoint: AdminEndpoint, options: TransferOptions): Promise<Answer> {
  const { to, timeout: timeoutMs } = options;
  const command = `transfer${to === undefined ? '' : `?to=${to}`}`;
  const request = {
    method: 'POST',
    command,
    timeoutMs,
    login: options,
    content: 'public',
  } as const;
  try {
    const fields = await fieldsOf(await askAdmin(endpoint, request));
    return { error: 'this is not a Bellwether admin server', ...fields };
  } catch (error) {
    if (!(error instanceof NoAnswer)) throw error;
    return { error: error.message };
  }
}
