import { WITNESS_LIMITS } from '@bellwether/cluster/internal';
import { Violation } from '../../invariants/violation.ts';
import type { Step } from '../steps.ts';
import { until } from '../waits.ts';
import { isServingLeader, throughout, untilReported } from './checks.ts';

/** All replicas restart on snapshots of their volumes, and wait until the latest ones are back. */
export const OLD_DISKS: Step = {
  name: 'old-disks',
  isPossible: ({ settings, leader }) =>
    settings.isDurable &&
    leader?.replica.node?.process?.driver.takeovers.status?.stamp !== undefined,
  *run(deployment) {
    const { pods, witness, leader } = deployment;
    const disks = pods.map(({ volume }) => volume!.disk!);
    const old = disks.map((disk) => disk.image());
    const { lastIndex } = leader!.replica.cluster!;
    yield* until(deployment, () =>
      witness!.record!.index > lastIndex ? undefined : 'the record has no later write',
    );
    for (const { replica } of pods) replica.exit();
    const latest = disks.map((disk) => disk.image());
    disks.forEach((disk, at) => disk.mount(old[at]!));
    const end = witness!.disturb('slow');
    yield* throughout(2 * WITNESS_LIMITS.requestTimeoutMs, () =>
      pods.some(isServingLeader) ? new Violation('writesKept', 'an old disk serves') : undefined,
    );
    end();
    yield* untilReported(deployment, pods, /knows of later writes/);
    for (const { replica } of pods) replica.exit();
    disks.forEach((disk, at) => disk.mount(latest[at]!));
  },
};
