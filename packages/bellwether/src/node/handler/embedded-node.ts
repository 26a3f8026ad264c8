import type { GroupKeeper } from '@bellwether/cluster/internal';
import type { ClusterHealth } from '../../remote/cluster-check/cluster-health.ts';
import type { GroupReport } from '../../remote/reports/group-report.ts';
import type { PeerViews } from '../peer-views.ts';
import type { Reporter } from '../reports/node-report.ts';
import type { KnownNames } from './known-names.ts';

export type Product = 'app' | 'database' | 'cluster' | 'host';

/** A node inside a program, as its metrics, health check and dashboard see it. */
export interface EmbeddedNode {
  readonly product: Product;
  readonly defaultGroup: Reporter;
  /** Undefined for a node that cannot have named groups. */
  readonly keeper: GroupKeeper | undefined;
  readonly views: PeerViews;
  /** Only an application's replicas have names. */
  readonly names?: KnownNames;
  groupReports(): readonly GroupReport[];
  /** The product's own additions to the notes of a health check. */
  notes?(): readonly string[];
  /** Adds what the program reports about itself to the result of a health check. */
  readonly amend?: (health: ClusterHealth) => ClusterHealth;
}
