import type { NodeFigures } from '../../tools/plan/live-cluster.ts';
import type { FailoverFigures } from '../../tools/plan/plan-report.ts';
import { runAdminCommand } from '../admin/admin-commands.ts';
import type { Inspection } from '../reports/inspection.ts';

/** What is to be expected of this cluster, beside what has been: `bellwether plan --measured`. */
export interface OutlookReport {
  /** How long a failover takes, by what fails; none for a cluster that has none. */
  readonly failovers: readonly FailoverFigures[];
  /** Shares of time in which writes are answered. */
  readonly plannedAvailability: number;
  readonly measuredAvailability: number;
  /** Since this node was started. */
  readonly measuredMs: number;
  /** The part of that time in which no leader served. */
  readonly downMs: number;
}

const NO_QUERY = new URLSearchParams();
/** It changes slowly, and takes some milliseconds. */
const KEPT_MS = 60_000;

export class Outlook {
  readonly #inspection: Inspection;
  #made: { readonly planned: Planned; readonly atMs: number } | undefined;

  constructor(inspection: Inspection) {
    this.#inspection = inspection;
  }

  async report(): Promise<OutlookReport> {
    const planned = await this.#planned();
    const measuredMs = this.#inspection.report().uptimeMs;
    const downMs = this.#inspection.failovers?.totalMs.sumMs ?? 0;
    const measuredAvailability = measuredMs === 0 ? 1 : 1 - Math.min(1, downMs / measuredMs);
    return { ...planned, measuredAvailability, measuredMs, downMs };
  }

  async #planned(): Promise<Planned> {
    const made = this.#made;
    if (made !== undefined && performance.now() - made.atMs < KEPT_MS) return made.planned;
    const planned = await planFor(this.#inspection);
    this.#made = { planned, atMs: performance.now() };
    return planned;
  }
}

type Planned = Pick<OutlookReport, 'failovers' | 'plannedAvailability'>;

async function planFor(inspection: Inspection): Promise<Planned> {
  // The mathematics is loaded by whoever wants it.
  const { withFigures } = await import('../../tools/plan/live-cluster.ts');
  const { assumedScenario, checkedPlan } = await import('../../tools/plan/plan-scenario.ts');
  const { failoversOf } = await import('../../tools/plan/plan-report.ts');
  const { predict } = await import('@bellwether/availability');
  const answer = (name: string): unknown => runAdminCommand(name, NO_QUERY, inspection).body;
  const { failovers: past } = answer('failovers') as Pick<NodeFigures, 'failovers'>;
  const node = { figures: answer('figures'), failovers: past, monitor: answer('monitor') };
  const { scenario } = checkedPlan(withFigures(assumedScenario(), node as NodeFigures));
  return { failovers: failoversOf(scenario), plannedAvailability: predict(scenario).availability };
}
