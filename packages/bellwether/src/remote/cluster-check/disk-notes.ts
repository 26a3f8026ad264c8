import { formatDuration } from '../../common/text/duration.ts';
import type { NodeView } from '../reports/node-view.ts';
import { SERVER_VOICE } from './wording/voice.ts';

const RECENT_MS = 24 * 3600_000;

const FOUND = {
  empty: 'an empty data directory',
  damaged: 'damaged data',
  outdated: 'an outdated data directory',
} as const;

const MOVED =
  'this cluster was moved or cloned: its member list has addresses that it does not use ' +
  '(docs/operating/cloning.md)';

/** What an operator should know about the disks of a cluster that works. */
export function diskNotes(
  views: readonly NodeView[],
  nowMs = Date.now(),
  voice = SERVER_VOICE,
): readonly string[] {
  const repairs = views.flatMap(({ node, history }) => {
    const repair = history?.disk?.repair;
    if (repair === undefined || nowMs - repair.atMs > RECENT_MS) return [];
    const ago = formatDuration(Math.max(0, nowMs - repair.atMs));
    const advice = repair.found === 'damaged' ? 'its disk' : 'that the right volume is mounted';
    return `${voice.name({ node })} started with ${FOUND[repair.found]} ${ago} ago: check ${advice}`;
  });
  // Discovery keeps an application's empty replica from starting a second cluster.
  const alone = views
    .filter(({ history }) => history?.mayStartAlone && voice.noun !== 'replica')
    .map(
      ({ node }) =>
        `${voice.name({ node })} was started as the only voter, and could start a second cluster ` +
        'after the loss of its disk: list all members in its configuration',
    );
  const moved = views.some(({ present }) => present !== undefined) ? [MOVED] : [];
  return [...repairs, ...alone, ...moved];
}
