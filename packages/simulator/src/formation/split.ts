import type { Deployment } from './deployment.ts';
import type { Pod } from './pod.ts';
import { type Script, until, untilServing } from './waits.ts';

/** From the first report on both sides. */
const YIELD_MS_MAX = 5_000;

const reports = (side: readonly Pod[], code: string): boolean =>
  side.some(({ replica }) => replica.formation!.errors.includes(code));

/** A second cluster starts behind a firewall. Once the two meet, only one may continue. */
export function* split(deployment: Deployment): Script {
  const { site, random, settings } = deployment;
  deployment.isSplit = true;
  for (const { replica } of deployment.pods) replica.formation!.errors.length = 0;
  const isRestart = settings.recoverAfterMs !== undefined && deployment.voters.length === 3;
  const inside = isRestart
    ? [random.pick(deployment.pods)]
    : Array.from({ length: settings.expectedReplicas }, () => deployment.add());
  const sides = [deployment.pods.filter((it) => !inside.includes(it)), inside];
  site.setFirewall({ inside, rejects: ['inside', 'outside'] });
  if (isRestart) {
    deployment.mayLoseWrites = true;
    yield* until(deployment, () =>
      reports(inside, 'CLUSTER_RESTARTED') ? undefined : 'no restart',
    );
  }
  yield* untilServing(deployment, inside);
  site.setFirewall(undefined);
  yield* until(deployment, () =>
    sides.every((side) => reports(side, 'SPLIT_CLUSTER')) ? undefined : 'no report',
  );
  yield* until(deployment, () => unlessOneContinues(deployment), 'oneCluster', YIELD_MS_MAX);
  // The operator keeps either. One that has yielded must resume.
  if (settings.isDurable) for (const pod of random.pick(sides)) pod.stop('kill');
  yield* untilServing(deployment);
  // By then the other cluster's last announcements have expired.
  yield 6_000;
  deployment.isSplit = false;
}

function unlessOneContinues({ pods }: Deployment): string | undefined {
  const active = pods
    .map(({ replica }) => replica)
    .filter(({ core, problem }) => core?.role === 'leader' || problem === undefined);
  const { size } = new Set(active.map(({ cluster }) => cluster));
  return size === 1 ? undefined : `${size} clusters continue after they have met`;
}
