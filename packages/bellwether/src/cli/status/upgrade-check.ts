import { setTimeout as sleep } from 'node:timers/promises';
import { EXIT_DONE, EXIT_FAILED, EXIT_USAGE } from '../../common/exit-codes.ts';
import { UserError } from '../../common/user-error.ts';
import { nameOf, type Server } from '../../remote/ask-word.ts';
import { type ClusterHealth, healthIn } from '../../remote/cluster-check/cluster-health.ts';
import { restartProblem } from '../../remote/cluster-check/expiries.ts';
import { HEARD_MS_MAX, type NodeHealth } from '../../remote/cluster-check/node-health.ts';
import {
  coversMembers,
  type Observation,
  observe,
} from '../../remote/cluster-check/observation.ts';
import {
  type AllowedOutages,
  obstacleFrom,
  stopVerdict,
  type StopVerdict,
} from '../../remote/cluster-check/stop-verdict.ts';
import { nodeName } from '../../remote/cluster-check/wording/voice.ts';
import { worded } from '../../remote/cluster-check/wording/worded.ts';
import type { ServerOptions } from '../server-option.ts';
import { checkAreOne, checkIsOneNode } from './one-node.ts';
import { ownKeysObstacle } from './own-keys.ts';

export interface UpgradeCheckOptions extends ServerOptions {
  /** Id of the node to be stopped; the one server that is named when undefined. */
  readonly node?: number;
  /** Neither a server nor a configuration was given. */
  readonly isDefaultServer?: boolean;
  /** The node must be able to rejoin with its TLS files. Pointless if it is stopped anyway. */
  readonly needsCertificates?: true;
  readonly spare?: number;
  readonly allowOutage?: AllowedOutages;
  /** How long to retry, in milliseconds. */
  readonly wait: number;
  readonly json: boolean;
  /** Timeout of each check, in milliseconds. */
  readonly timeout: number;
}

type IsFinal = (verdict: StopVerdict) => boolean;

const AGAIN_MS = 1_000;
const NAME_THE_NODE =
  'if the node has another port or accepts only TLS, add --config with its configuration file';

/**
 * Checks whether a node can be stopped now.
 *
 * @returns 0 if it can, 1 if not
 * @throws UserError if the node is ambiguous or unknown
 */
export async function upgradeCheck(options: UpgradeCheckOptions): Promise<number> {
  const verdict = await awaitVerdict({ ...options, needsCertificates: true });
  const json = `${JSON.stringify(verdict, undefined, 2)}\n`;
  process.stdout.write(options.json ? json : textOf(verdict));
  return verdict.canStop ? EXIT_DONE : EXIT_FAILED;
}

/**
 * Returns the first final verdict, or the last one when the wait expires. Prints the reasons to
 * standard error.
 */
export async function awaitVerdict(
  options: UpgradeCheckOptions,
  isFinal: IsFinal = ({ canStop }) => canStop,
): Promise<StopVerdict> {
  const untilMs = performance.now() + options.wait;
  let lastReason: string | null = null;
  for (;;) {
    const verdict = await judgeTwice(options, isFinal);
    const { reason } = verdict;
    if (isFinal(verdict) || performance.now() + AGAIN_MS > untilMs) return verdict;
    if (reason !== lastReason) process.stderr.write(`waiting: ${reason}\n`);
    lastReason = reason;
    await sleep(AGAIN_MS);
  }
}

/** A node that just died may still count as reachable, so a yes must hold for longer than that. */
async function judgeTwice(options: UpgradeCheckOptions, isFinal: IsFinal): Promise<StopVerdict> {
  const first = await judge(options);
  if (!isFinal(first)) return first;
  await sleep(HEARD_MS_MAX);
  const second = await judge(options);
  // A load balancer, or DNS with one record at a time, may lead to another node each time.
  checkAreOne(options.server[0]!, [first.node, second.node]);
  return second;
}

async function judge(options: UpgradeCheckOptions): Promise<StopVerdict> {
  const { server, node, spare, allowOutage, timeout } = options;
  const [first, ...more] = server;
  if (first === undefined || (node === undefined && more.length > 0)) {
    throw new UserError(
      'several servers are given: use --node to choose the one to be stopped',
      EXIT_USAGE,
    );
  }
  const observation = await observe(server, timeout, coversMembers);
  if (node === undefined) await checkIsOneNode(first, observation, timeout);
  const health = await healthIn(observation);
  const found =
    node === undefined
      ? serverIn(health, observation, first)
      : health.nodes.find((one) => one.node === node);
  if (found === undefined && health.leader !== null) {
    const ids = health.nodes.flatMap((one) => one.node ?? []).join(', ');
    if (ids === '')
      throw new UserError(
        'the servers do not report their ids: give only the one to be stopped, without --node',
      );
    const which =
      node === undefined
        ? `${nameOf(first)} is unknown, so use --node`
        : `there is no node ${node}`;
    throw new UserError(`${which}: the members are ${ids}`);
  }
  const verdict = stopVerdict(health, found, spare, allowOutage);
  const view = observation.answers.find((answer) => answer.view?.node === verdict.node)?.view;
  const { node: id, clients } = verdict;
  const problem = options.needsCertificates && restartProblem({ node: id, clients }, view);
  const obstacle = verdict.canStop
    ? problem && obstacleFrom(worded(problem))
    : await ownKeysObstacle(options, health);
  if (obstacle) return { ...verdict, ...obstacle, canStop: false };
  const isMissed = options.isDefaultServer && health.nodes.every(({ state }) => state === 'silent');
  return isMissed ? { ...verdict, advice: NAME_THE_NODE } : verdict;
}

/** Matches by id where possible, since the user may have used another name than the member list. */
function serverIn(
  { nodes }: ClusterHealth,
  { answers }: Observation,
  server: Server,
): NodeHealth | undefined {
  const name = nameOf(server);
  const id = answers.find((answer) => nameOf(answer.server) === name)?.id;
  return nodes.find(({ node, clients }) => (id === undefined ? clients === name : node === id));
}

function textOf(verdict: StopVerdict): string {
  const { canStop, leads, reason, advice, order, node } = verdict;
  if (!canStop) return `no: ${reason}\n  ${advice}\n`;
  const others = order.filter((id) => id !== node);
  const last =
    leads && others.length > 0
      ? `; it is the leader: stop it last, after ${others.join(', ')}`
      : '';
  return `yes: ${nodeName(verdict)} can be stopped${last}\n`;
}
