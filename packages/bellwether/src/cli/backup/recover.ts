import { type Survivors, unfinishedDirectory, writeRecovered } from '@bellwether/cluster/internal';
import { zxidText } from '@bellwether/zookeeper-files';
import { EXIT_DONE, EXIT_USAGE } from '../../common/exit-codes.ts';
import { UserError } from '../../common/user-error.ts';
import { withSurvivors } from '../../tools/backup/surviving-nodes.ts';
import { initialStateOf } from '../../tools/backup/tree-replayer.ts';
import { checkIsFree } from '../../tools/migrate/initial-directory.ts';
import { onlyReplicaIn, ownTargetIn } from '../../tools/migrate/sources.ts';
import { confirm, UNCHANGED } from '../confirm.ts';
import { withFileErrors, removingOnSignal } from '../file-work.ts';
import { survivorFields, survivorsText } from './cluster-text.ts';
import { startReplicasText } from './restore-text.ts';

export interface RecoverOptions {
  readonly to?: readonly string[];
  readonly inPlace: boolean;
  readonly check: boolean;
  readonly yes: boolean;
  readonly above?: number;
  readonly clusterId?: string;
  readonly stateMachines?: string;
  readonly json: boolean;
}

/** @throws UserError */
export async function runRecover(
  paths: readonly string[],
  options: RecoverOptions,
): Promise<number> {
  if (options.to === undefined && !options.inPlace && !options.check) {
    const advice = 'add --to DIR or --in-place, or --check to see what would be recovered';
    throw new UserError(`missing destination for the new cluster's data: ${advice}`, EXIT_USAGE);
  }
  const say = (text: string): void => void (options.json || process.stdout.write(`${text}\n`));
  const fields = await withFileErrors(() => {
    const to = (options.to ?? []).map(ownTargetIn);
    to.forEach(checkIsFree);
    const reading = { stateMachines: options.stateMachines, target: to[0] ?? paths[0] };
    return withSurvivors(paths, reading, (survivors) =>
      recover(survivors, { paths, to }, options, say),
    );
  });
  if (options.json) process.stdout.write(`${JSON.stringify(fields, undefined, 2)}\n`);
  return EXIT_DONE;
}

/** @returns the JSON report */
async function recover(
  survivors: Survivors,
  { paths, to }: Readonly<Record<'paths' | 'to', readonly string[]>>,
  options: RecoverOptions,
  say: (text: string) => void,
): Promise<object> {
  const { report } = survivors;
  say(survivorsText(report));
  if (options.check) {
    say(UNCHANGED);
    return { recovered: false, ...survivorFields(report) };
  }
  if (!options.yes) await confirm('create a new cluster from this state', options);
  const inPlace = options.inPlace ? paths.map(ownTargetIn).map(onlyReplicaIn) : [];
  const targets = [...new Set([...to, ...inPlace])];
  const zxids = new Map<string | null, string>();
  const originals = await removingOnSignal(targets.map(unfinishedDirectory), () =>
    writeRecovered(
      survivors,
      { to, inPlace },
      {
        clusterId: options.clusterId ?? report.clusterId,
        toInitialState: initialStateOf(survivors.kind, options.above ?? 0, (name, zxid) => {
          zxids.set(name, zxidText(zxid));
        }),
      },
    ),
  );
  for (const name of report.lostGroups) say(`Group ${name} starts empty.`);
  for (const path of originals) say(`The original files are in ${path}.`);
  say(`Recovered into ${targets.join(', ')}; zxids continue from ${zxids.get(null)}.`);
  if (survivors.kind === 'app') say(startReplicasText(survivors.groups));
  else
    say(
      'Start each initial member of the new cluster on a copy. Do not run recover again for them.',
    );
  const fields = survivorFields(report);
  const groups = fields.groups.map((group) => ({ ...group, zxid: zxids.get(group.name) }));
  return { recovered: true, ...fields, groups, to: targets, originals };
}
