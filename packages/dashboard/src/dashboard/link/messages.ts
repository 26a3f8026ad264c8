// The JSON that a node sends to the page. Only types are imported, so no server code is bundled.
import type { FailoversJson, ZnodeShown } from 'bellwether/internal';

export type {
  ChildrenPage,
  ChildRow,
  ClusterLoadReport,
  ClusterSeen,
  ContenderRow,
  FailoversJson as Failovers,
  GroupElsewhere,
  GroupRow,
  GroupsPage,
  InstanceRow,
  JobRow,
  JobsReport,
  LiveNode,
  LockRow,
  LocksReport,
  NodeHealth,
  NodeSeen,
  OutlookReport as Outlook,
  SearchResult,
  ServiceRow,
  ServicesReport,
  SessionRow,
  SessionsPage,
  Who,
  ZnodeShown,
} from 'bellwether/internal';

export type Acl = NonNullable<ZnodeShown['acls']>[number];
export type Failover = FailoversJson['failovers'][number];
export type PhasesMs = Failover['phasesMs'];
export type Phase = keyof PhasesMs;

export const PHASES: readonly Phase[] = ['suspect', 'confirm', 'elect', 'catchUp', 'serve'];
