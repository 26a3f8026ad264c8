import { setTimeout as sleep } from 'node:timers/promises';
import { ADMIN_PATH_DEFAULT } from '../../common/addresses.ts';
import { EXIT_DONE, EXIT_FAILED, EXIT_USAGE } from '../../common/exit-codes.ts';
import { UserError } from '../../common/user-error.ts';
import { memberListOf } from '../../remote/cluster-check/configuration-text.ts';
import { type StopVerdict, VOTERS_FOR_RESTARTS } from '../../remote/cluster-check/stop-verdict.ts';
import { listIn } from '../../remote/cluster-check/survey.ts';
import type { NodeView } from '../../remote/reports/node-view.ts';
import { askServer, type ServerAnswer } from '../../remote/server-answer.ts';
import type { AdminOptions } from '../admin/admin-options.ts';
import { checkIsOneNode } from '../status/one-node.ts';
import { awaitVerdict, type UpgradeCheckOptions } from '../status/upgrade-check.ts';
import { transferByLeader } from './transfer.ts';

export type PrepareStopOptions = Omit<UpgradeCheckOptions, 'node'> & AdminOptions;

/** Under load, a successor may lag briefly. */
const HAND_OVER_MS_MAX = 5_000;
const AGAIN_MS = 200;

/** The default group has too few voters to do without any of them. */
const isAlwaysNeeded = ({ code, groups }: StopVerdict): boolean =>
  code === 'tooFewVoters' && !groups;

const isFinal = (verdict: StopVerdict): boolean =>
  verdict.canStop || verdict.isPermanent === true || isAlwaysNeeded(verdict);

function isWorthWaiting({ view, state, hidesView }: ServerAnswer): boolean {
  if (view === undefined) return hidesView === true && state === 'serving';
  return (
    (view.mode !== null || view.isCatchingUp === true) &&
    (view.voters.length >= VOTERS_FOR_RESTARTS || isOfWitnessedPair(view))
  );
}

/**
 * Prepares for a stop that can be delayed but not prevented.
 *
 * @returns 1 if the cluster still needs the node when the wait expires
 */
export async function prepareStop(options: PrepareStopOptions): Promise<number> {
  const [server, ...more] = options.server;
  if (server === undefined || more.length > 0) {
    throw new UserError('--server must name only the node to be stopped', EXIT_USAGE);
  }
  const fetchView = async (): Promise<NodeView | undefined> =>
    (await askServer(server, performance.now() + options.timeout)).view;
  const own = await askServer(server, performance.now() + options.timeout);
  // A node that is not worth waiting for gets no verdict, which would check the name.
  if (!isWorthWaiting(own))
    await checkIsOneNode(server, { answers: [own], list: listIn(own) }, options.timeout);
  const verdict = isWorthWaiting(own) ? await awaitVerdict(options, isFinal) : undefined;
  const reason = verdict === undefined || isAlwaysNeeded(verdict) ? null : verdict.reason;
  const handedTo = await handOver(await fetchView(), options);
  const ready = reason === null;
  const words = ready ? 'ready to stop' : `the cluster still needs it: ${reason}`;
  const text = options.json
    ? JSON.stringify({ ready, reason, handedTo }, undefined, 2)
    : `${words}${handedTo === null ? '' : `; transferred leadership to node ${handedTo}`}`;
  process.stdout.write(`${text}\n`);
  return ready ? EXIT_DONE : EXIT_FAILED;
}

/** One of the two may be a learner, until it has caught up after its own restart. */
function isOfWitnessedPair(view: NodeView): boolean {
  const voters = memberListOf(view)?.members.filter(({ role }) => role === 'voter');
  return view.witness !== undefined && voters?.length === 2;
}

/** @returns the new leader, or null if leadership was not transferred */
async function handOver(
  view: NodeView | undefined,
  options: PrepareStopOptions,
): Promise<number | null> {
  if (view?.mode !== 'leader' || view.admin === null) return null;
  const to = view.voters.find((id) => view.peers.some((one) => one.node === id && one.connected));
  if (to === undefined) return null;
  for (const untilMs = performance.now() + HAND_OVER_MS_MAX; ; await sleep(AGAIN_MS)) {
    try {
      return (await transferByLeader({ ...options, to, path: ADMIN_PATH_DEFAULT })).leader;
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      if (performance.now() < untilMs) continue;
      process.stderr.write(`the node will transfer leadership when it stops: ${error.message}\n`);
      return null;
    }
  }
}
