import type { Failover } from '@bellwether/cluster/internal';
import { timingFigures } from '../../node/admin/node-commands.ts';
import type { ClusterWatch } from '../../node/dashboard/cluster-watch.ts';
import { GroupView, type MeasuredOutlook } from '../../node/dashboard/group-view.ts';
import { failoversJson } from '../../node/reports/failover-report.ts';
import { monitorJson } from '../admin/server-commands.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';

/** The predicted availability (as `bellwether plan --measured`) beside the measured one. */
export interface OutlookReport extends MeasuredOutlook {
  /** The failover time by kind of failure; empty for a cluster that cannot fail over. */
  readonly failovers: readonly {
    readonly kind: 'crash' | 'silence' | 'handover';
    readonly phasesMs: Failover['phasesMs'];
    readonly meanMs: number;
    readonly p99Ms: number;
  }[];
  /** The fraction of time in which writes are answered. */
  readonly plannedAvailability: number;
  /** It assumes a machine for each voter, with these mean times to failure and to repair. */
  readonly assumed: { readonly mtbfMs: number; readonly mttrMs: number };
}

/** The prediction changes slowly and takes a few milliseconds, so it is cached. */
const KEPT_MS = 60_000;

/** The view of a tree, whose figures allow a prediction. */
export class TreeView extends GroupView {
  readonly server: ZookeeperServer;
  readonly #predict: Predict;
  #made: { readonly planned: Planned; readonly atMs: number } | undefined;

  constructor(
    server: ZookeeperServer,
    predict: Predict,
    cluster: ClusterWatch,
    isOpen: () => boolean,
  ) {
    super(server, cluster, isOpen);
    this.server = server;
    this.#predict = predict;
  }

  override async outlook(): Promise<OutlookReport> {
    return { ...(await this.#planned()), ...(await super.outlook()) };
  }

  async #planned(): Promise<Planned> {
    const made = this.#made;
    if (made !== undefined && performance.now() - made.atMs < KEPT_MS) return made.planned;
    const report = this.server.replica.report();
    const planned = await this.#predict({
      figures: timingFigures(report),
      failovers: failoversJson(report).failovers,
      monitor: monitorJson(this.server.inspection),
    });
    this.#made = { planned, atMs: performance.now() };
    return planned;
  }
}

type Planned = Pick<OutlookReport, 'failovers' | 'plannedAvailability' | 'assumed'>;

/** Predicts from the output of the admin commands of these names. */
export type Predict = (
  node: Readonly<Record<'figures' | 'failovers' | 'monitor', unknown>>,
) => Promise<Planned>;
