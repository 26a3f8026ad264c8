import { healthIn } from '../../remote/cluster-check/cluster-health.ts';
import { memberListOf } from '../../remote/cluster-check/configuration-text.ts';
import type { GroupHealth } from '../../remote/cluster-check/group-health.ts';
import type { FullView } from '../../remote/reports/node-view.ts';
import { answerFromView } from '../../remote/server-answer.ts';
import { METRICS_LIMITS } from '../limits.ts';

/** The assessment finds this node by its id, and contacts no address. */
const THIS_NODE = { host: '127.0.0.1', port: 0 };

/**
 * Judges every group as `bellwether health` would if it could reach only this node. The node's
 * peers decide the state of groups that run elsewhere, so a group is reported after its last node
 * has failed.
 *
 * @param pause lets the event loop serve clients
 * @returns undefined while the node has no leader, because it may be the one that is cut off
 */
export async function judgeGroups(
  { groups = [], ...view }: FullView,
  pause: () => Promise<void>,
): Promise<readonly GroupHealth[] | undefined> {
  const answer = answerFromView(THIS_NODE, view);
  const list = memberListOf(view);
  const isMember = list?.members.some(({ id }) => id === view.node) ?? true;
  if (answer.state !== 'serving' || !isMember) return undefined;
  const { groupsPerTurn } = METRICS_LIMITS;
  const judged: GroupHealth[] = [];
  for (let at = 0; at < groups.length; at += groupsPerTurn) {
    await pause();
    const answers = [{ ...answer, groups: groups.slice(at, at + groupsPerTurn) }];
    judged.push(...((await healthIn({ list, answers })).groups ?? []));
  }
  return judged;
}
