import { healthIn } from '../../remote/cluster-check/cluster-health.ts';
import { memberListOf } from '../../remote/cluster-check/configuration-text.ts';
import type { GroupHealth } from '../../remote/cluster-check/group-health.ts';
import type { FullView } from '../../remote/reports/node-view.ts';
import { answerFromView } from '../../remote/server-answer.ts';
import type { ScrapeTurns } from './scrape-turns.ts';

/** The assessment finds this node by its id, and contacts no address. */
const THIS_NODE = { host: '127.0.0.1', port: 0 };

/**
 * Judges every group as `bellwether health` would if it could reach only this node. The node's
 * peers decide the state of groups that run elsewhere, so a group is reported after its last node
 * has failed.
 *
 * @returns undefined while the node has no leader, because it may be the one that is cut off
 */
export async function judgeGroups(
  { groups = [], ...view }: FullView,
  turns: ScrapeTurns,
): Promise<readonly GroupHealth[] | undefined> {
  const answer = answerFromView(THIS_NODE, view);
  const list = memberListOf(view);
  const isMember = list?.members.some(({ id }) => id === view.node) ?? true;
  if (answer.state !== 'serving' || !isMember) return undefined;
  const judged: GroupHealth[] = [];
  for await (const slice of turns.slices(groups)) {
    const answers = [{ ...answer, groups: slice }];
    judged.push(...((await healthIn({ list, answers })).groups ?? []));
  }
  return judged;
}
