import type { Failover } from '@bellwether/cluster/internal';
import { timingFigures } from '../../node/admin/node-commands.ts';
import { failoversJson } from '../../node/reports/failover-report.ts';
import { monitorJson } from '../admin/server-commands.ts';
import type { Inspection } from '../reports/inspection.ts';

/** The predicted availability (as `bellwether plan --measured`) beside the measured one. */
export interface OutlookReport {
  /** The failover time by kind of failure; empty for a cluster that cannot fail over. */
  readonly failovers: readonly {
    readonly kind: 'crash' | 'silence' | 'handover';
    readonly phasesMs: Failover['phasesMs'];
    readonly meanMs: number;
    readonly p99Ms: number;
  }[];
  /** The fraction of time in which writes are answered. */
  readonly plannedAvailability: number;
  readonly measuredAvailability: number;
  /** The time since this node started. */
  readonly measuredMs: number;
  /** The part of that time in which no leader served. */
  readonly downMs: number;
}

/** The prediction changes slowly and takes a few milliseconds, so it is cached. */
const KEPT_MS = 60_000;

export class Outlook {
  readonly #inspection: Inspection;
  readonly #predict: Predict;
  #made: { readonly planned: Planned; readonly atMs: number } | undefined;

  constructor(inspection: Inspection, predict: Predict) {
    this.#predict = predict;
    this.#inspection = inspection;
  }

  async report(): Promise<OutlookReport> {
    const planned = await this.#planned();
    const { uptimeMs: measuredMs, failovers } = this.#inspection.replica.report();
    const downMs = failovers?.totalMs.sumMs ?? 0;
    const measuredAvailability = measuredMs === 0 ? 1 : 1 - Math.min(1, downMs / measuredMs);
    return { ...planned, measuredAvailability, measuredMs, downMs };
  }

  async #planned(): Promise<Planned> {
    const made = this.#made;
    if (made !== undefined && performance.now() - made.atMs < KEPT_MS) return made.planned;
    const report = this.#inspection.replica.report();
    const planned = await this.#predict({
      figures: timingFigures(report),
      failovers: failoversJson(report).failovers,
      monitor: monitorJson(this.#inspection),
    });
    this.#made = { planned, atMs: performance.now() };
    return planned;
  }
}

type Planned = Pick<OutlookReport, 'failovers' | 'plannedAvailability'>;

/** Predicts from the output of the admin commands of these names. */
export type Predict = (
  node: Readonly<Record<'figures' | 'failovers' | 'monitor', unknown>>,
) => Promise<Planned>;
