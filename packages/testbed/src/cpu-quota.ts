import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Cgroup, CGROUP_ROOT, whyNoCgroup } from './cgroup.ts';

/** The CPU controller's own hierarchy, which exists only with cgroup v1. */
const V1_ROOT = join(CGROUP_ROOT, 'cpu');
/** The period that Docker and Kubernetes use. */
const PERIOD_US = 100_000;
/** Relative to other processes, so that a busy machine does not keep a group below its quota. */
const WEIGHT = 10;

export const whyNoCpuQuotas = (): string | undefined =>
  whyNoCgroup('CPU quotas', () => new CpuQuota(1));

/** A cgroup that throttles its processes as a container's CPU limit does. */
export class CpuQuota extends Cgroup {
  /** @param cores the CPU time per unit of time, for all processes together */
  constructor(cores: number) {
    const isV1 = existsSync(join(V1_ROOT, 'cpu.cfs_quota_us'));
    const quotaUs = Math.round(cores * PERIOD_US);
    const settings = isV1
      ? { 'cpu.cfs_period_us': PERIOD_US, 'cpu.cfs_quota_us': quotaUs, 'cpu.shares': 1024 * WEIGHT }
      : { 'cpu.max': `${quotaUs} ${PERIOD_US}`, 'cpu.weight': 100 * WEIGHT };
    super(isV1 ? V1_ROOT : CGROUP_ROOT, settings);
  }

  /** The number of periods in which the processes ran, and of those in which they were stopped. */
  get periods(): { readonly all: number; readonly throttled: number } {
    return {
      all: this.figure('cpu.stat', 'nr_periods'),
      throttled: this.figure('cpu.stat', 'nr_throttled'),
    };
  }
}
