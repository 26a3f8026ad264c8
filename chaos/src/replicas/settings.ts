import { RandomSource } from '@bellwether/simulator';
import type { Layout, Options } from './options.ts';

export interface Settings extends Options {
  /**
   * - pods: a DNS name, and a new address for each replica.
   * - hosts: a host list, with one replica on each host.
   * - pm2: a list of three hosts, with several workers on each.
   * - local: pm2 on one host.
   */
  readonly layout: Layout;
  /** The replicas on each host at the start. */
  readonly sizes: readonly number[];
  /** `expectedReplicas`, or the length of the host list. */
  readonly declaredSize: number;
  readonly hasDisks: boolean;
  readonly hasWrongClocks: boolean;
  readonly security: 'secret' | 'certificates';
  /** Undefined for the default, as beside an earlier release, which may not know this option. */
  readonly probationMs: number | undefined;
  readonly restartTimeoutMs: number;
  /** The steps that come before the random ones. */
  readonly opening: readonly string[];
}

/** Short, so that a run has time for several rollouts. */
const PROBATION_MS = 8_000;
/** Work that was on a replica that never returns must resume within a wait. */
const RESTART_TIMEOUT_MS = 30_000;
const PM2_HOSTS = 3;

/** Consecutive seeds take these in turn. `disks` is a probability. */
const KINDS = [
  { layout: 'pods', disks: 0, counts: [1, 1, 2, 3], opening: ['bad-release', 'deploy'] },
  {
    layout: 'hosts',
    disks: 0.7,
    counts: [2, 3, 3, 3, 3, 4, 5],
    opening: ['last-disk-lost', 'crashing-item'],
  },
  { layout: 'pm2', disks: 0.5, counts: [7], opening: ['deploy', 'host-loss'] },
  {
    layout: 'pods',
    disks: 1,
    counts: [1, 3, 3, 3, 5, 6],
    opening: ['disk-error', 'crashing-singleton'],
  },
  { layout: 'local', disks: 0.3, counts: [1, 2, 2, 3, 4], opening: ['majority-loss'] },
] as const;

const WITNESS_KINDS = [
  { layout: 'pods', disks: 0, counts: [2], opening: ['witness-outage', 'bad-release', 'kill'] },
  {
    layout: 'pods',
    disks: 1,
    counts: [2],
    opening: ['freeze', 'drop', 'bad-release'],
  },
  { layout: 'hosts', disks: 1, counts: [2], opening: ['kill', 'stale-return', 'record-deleted'] },
  {
    layout: 'hosts',
    disks: 0,
    counts: [2],
    opening: ['isolate', 'loss-during-outage', 'witness-change'],
  },
] as const;

function kindOf({ seed, layout, hasWitness }: Options) {
  if (hasWitness) {
    const kind = WITNESS_KINDS[seed % WITNESS_KINDS.length]!;
    return { ...kind, layout: layout ?? kind.layout };
  }
  const kinds = KINDS.filter((kind) => kind.layout === (layout ?? kind.layout));
  return kinds[seed % kinds.length]!;
}

export function drawSettings(options: Options): Settings {
  const { seed, replicasMax, disks, from, only, hasWitness } = options;
  const random = new RandomSource(seed, 'settings');
  const { layout, counts, opening, ...chances } = kindOf(options);
  const isUpgrade = from !== undefined;
  const drawn = Math.max(
    isUpgrade && !hasWitness ? 3 : 1,
    Math.min(replicasMax, random.pick(counts)),
  );
  const count = options.size ?? drawn;
  const hosts = { pods: count, hosts: count, pm2: Math.min(PM2_HOSTS, count), local: 1 }[layout];
  const sizes = Array.from({ length: hosts }, (_, at) => Math.ceil((count - at) / hosts));
  return {
    ...options,
    layout,
    sizes,
    declaredSize: hosts,
    security: seed % 2 === 0 || only?.includes('rotate-secret') ? 'secret' : 'certificates',
    hasWrongClocks: only?.includes('clock-jump') ?? (!isUpgrade && seed % 3 === 0),
    hasDisks: disks === undefined ? random.chance(chances.disks) : disks === 'yes',
    // A pair must be redundant without waiting for it.
    probationMs: isUpgrade || hasWitness ? undefined : PROBATION_MS,
    restartTimeoutMs: RESTART_TIMEOUT_MS,
    opening,
  };
}

/** In seconds. By a clock that is behind, the run's new CA would not be valid yet. */
export const drawClockError = ({ security }: Settings, random: RandomSource): number =>
  random.pick([20, 8 * 3_600]) * (security === 'secret' ? random.pick([1, -1]) : 1);

/** True if the replicas may need more processor time than a small machine has. */
export const isCrowded = ({ replicasMax }: Settings): boolean => replicasMax > 7;

export const usesPm2 = ({ layout }: Settings): boolean => layout === 'pm2' || layout === 'local';

/** Such a disk is small, and serves one process. */
export const hasFailingDisks = (settings: Settings): boolean =>
  settings.hasDisks && !usesPm2(settings) && settings.endureMinutes === undefined;

export function describeSettings(settings: Settings): string {
  const { seed, layout, sizes, hasDisks, security, hasWrongClocks } = settings;
  const count = usesPm2(settings) ? sizes.join(' + ') : sizes.length;
  const traits = [
    hasDisks ? 'disks' : 'no disks',
    security,
    ...(settings.hasWitness ? ['witness'] : []),
    ...(hasWrongClocks ? ['wrong clocks'] : []),
  ];
  return `seed ${seed}: ${layout} (${count}), ${traits.join(', ')}`;
}
