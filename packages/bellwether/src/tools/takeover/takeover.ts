import { setTimeout as sleep } from 'node:timers/promises';
import { firstZxidOf, ZXID_MAX } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import { TAKEOVER_LIMITS } from './limits.ts';
import { byPosition } from './old-files.ts';
import { meetsEveryQuorum } from './old-members.ts';
import type { Finished, Plan } from './commands.ts';
import type { RemoteNode } from './remote-node.ts';
import { LOSS_REFUSED, runningServers, type Survey, type Terms } from './survey.ts';

export interface TakeoverOptions {
  readonly terms: Terms;
  /** How long to wait for the old servers to stop. */
  readonly waitMs: number;
  /** Called with a message for each step. */
  readonly onStep: (text: string) => void;
}

export interface TakenOver {
  readonly plan: Plan;
  /** The time from the last old server's stop until all nodes were serving. */
  readonly tookMs: number;
}

const UNDECIDED =
  'Nothing was taken over: repeat the command, or restart ZooKeeper, and the nodes will follow it again.';
const DECIDED =
  'Other nodes may already be serving, so do not start ZooKeeper: fix this, and repeat the command.';
const SERVING_POLL_MS = 50;
const REMIND_MS = 5_000;

/**
 * Waits for the old servers to stop and starts the nodes in their place, or completes an
 * interrupted takeover. See commands.ts.
 *
 * @param found a survey without problems, or with a plan
 * @throws DataError, which says whether ZooKeeper may be restarted
 */
export async function takeOver(
  nodes: readonly RemoteNode[],
  found: Survey,
  options: TakeoverOptions,
): Promise<TakenOver> {
  const { terms, onStep } = options;
  if (found.plan === undefined) await awaitStop(nodes, found, options).catch(adding(UNDECIDED));
  const stoppedMs = performance.now();
  const plan = found.plan ?? (await stage(nodes, found, options).catch(adding(UNDECIDED)));
  onStep('Every node has the same state on disk. Starting them.');
  await onAll(nodes, (node) => node.command('serve', { ...terms, plan })).catch(adding(DECIDED));
  await onAll(nodes, (node) => awaitServing(node, terms)).catch(adding(DECIDED));
  return { plan, tookMs: Math.round(performance.now() - stoppedMs) };
}

async function awaitStop(
  nodes: readonly RemoteNode[],
  found: Survey,
  { terms, waitMs, onStep }: TakeoverOptions,
): Promise<void> {
  const running = runningServers(found.nodes);
  if (running.length > 0)
    onStep(`Ready. Stop ZooKeeper now, all servers at once: ${running.join(', ')}`);
  const startedMs = performance.now();
  for (let remindedMs = startedMs; ; await sleep(TAKEOVER_LIMITS.stopPollMs)) {
    const answers = await onAll(nodes, (node) => node.command('awaited', terms));
    const awaited = [...new Set(answers.flat())].join(', ');
    if (awaited === '') return;
    const nowMs = performance.now();
    if (nowMs - startedMs > waitMs)
      throw new DataError(`ZooKeeper has not stopped at ${awaited} within ${waitMs} ms`);
    if (nowMs - remindedMs < REMIND_MS) continue;
    remindedMs = nowMs;
    onStep(`Waiting for ZooKeeper to stop at ${awaited}`);
  }
}

async function stage(
  nodes: readonly RemoteNode[],
  found: Survey,
  { terms, onStep }: TakeoverOptions,
): Promise<Plan> {
  onStep('ZooKeeper has stopped. Collecting its last writes.');
  const finished = await onAll(nodes, (node) => node.command('finish', terms));
  const plan = planOf(finished, found.nodes[0]?.servers.length ?? 0);
  if (!plan.isComplete && terms.loss === 'refused') throw new DataError(LOSS_REFUSED);
  const owners = nodes.filter((_, at) => finished[at]?.summary?.stateDigest === plan.stateDigest);
  const others = nodes.filter((node) => !owners.includes(node));
  await onAll(owners, (node) => node.command('stage', { plan }));
  await onAll(others, (node) => node.command('stage', { plan, from: owners[0]!.id }));
  return plan;
}

/** Picks the state that would win an election of the old ensemble. */
function planOf(finished: readonly Finished[], serverCount: number): Plan {
  const best = finished
    .flatMap(({ summary }) => summary ?? [])
    .sort(byPosition)
    .at(-1);
  if (best === undefined) throw new DataError('no node has a copy of the state');
  const index = firstZxidOf(best.epoch + TAKEOVER_LIMITS.epochsSkipped);
  if (index > ZXID_MAX) throw new DataError(`epoch ${best.epoch} is too large`);
  const logs = finished.flatMap((each) => each.logs);
  const { members } = finished.find(({ summary }) => summary === best)!;
  const proposedZxid = Math.max(...finished.map((each) => each.proposedZxid));
  return { ...best, index, proposedZxid, isComplete: meetsEveryQuorum(logs, members, serverCount) };
}

async function awaitServing(node: RemoteNode, terms: Terms): Promise<void> {
  const untilMs = performance.now() + TAKEOVER_LIMITS.servingMs;
  while ((await node.command('status', terms)).phase !== 'serving') {
    if (performance.now() > untilMs)
      throw new DataError(`node ${node.id} is not serving: see its log`);
    await sleep(SERVING_POLL_MS);
  }
}

/** Waits for all nodes even if one fails, so that no command is still in flight afterwards. */
async function onAll<T>(
  nodes: readonly RemoteNode[],
  ask: (node: RemoteNode) => Promise<T>,
): Promise<readonly T[]> {
  const results = await Promise.allSettled(nodes.map(ask));
  const failures = results.filter((result) => result.status === 'rejected');
  if (failures.length > 0)
    throw new DataError(failures.map(({ reason }) => (reason as Error).message).join('\n'));
  return results.filter((result) => result.status === 'fulfilled').map(({ value }) => value);
}

const adding =
  (advice: string) =>
  (error: Error): never => {
    throw new DataError(`${error.message}\n${advice}`);
  };
