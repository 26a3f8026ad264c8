/* Reports of the named groups that are databases or state machines. */
import {
  type GroupKeeper,
  type GroupRecord,
  type InspectedCluster,
  missingCopyOf,
  participants,
} from '@bellwether/cluster/internal';
import type { NodeId } from '@bellwether/raft';
import { serverIdOf } from '../../common/server-id.ts';
import type { GroupReport } from '../../remote/reports/group-report.ts';
import type { GroupFigures } from '../reports/node-report.ts';
import { fieldsOfRecord, fieldsOfReplica } from './group-report.ts';

/** Undefined unless the group's state machine runs on this node. */
export function machineOf(keeper: GroupKeeper, name: string): InspectedCluster | undefined {
  const open: object | undefined = keeper.find(name);
  const cluster = open && 'inspection' in open ? (open as InspectedCluster) : undefined;
  return cluster?.failure === undefined ? cluster : undefined;
}

export function machineReportOf(keeper: GroupKeeper, group: GroupRecord): GroupReport {
  const open = machineOf(keeper, group.name);
  const database = open?.inspection.database;
  const report: GroupReport = {
    ...fieldsOfRecord(group),
    kind: group.kind ?? (database === undefined ? 'machine' : 'sqlite'),
    nodes: holdersOf(keeper, group, open).map(serverIdOf),
    servers: '',
    state: 'elsewhere',
  };
  if (open === undefined) return report;
  return {
    ...report,
    ...fieldsOfReplica(open.status, open.leadership, open.appliedIndex),
    ...(database && { bytes: database.bytes() }),
    ...(open.status.divergence && { divergence: open.status.divergence }),
    state: stateOf(open),
    sessions: 0,
  };
}

/** Empty unless the group is open here: a program need not open every group. */
export function machineFiguresOf(keeper: GroupKeeper, { name }: GroupRecord): GroupFigures[] {
  const open = machineOf(keeper, name);
  if (open === undefined) return [];
  const { raft, logBytes, repair, repairs } = open.status;
  return [
    {
      name,
      isLeader: open.leadership.role === 'leader',
      isServing: stateOf(open) === 'serving',
      commits: open.appliedIndex,
      voters: raft.membership.voters.length,
      databaseBytes: open.inspection.database?.bytes(),
      logBytes,
      repair,
      repairs,
    },
  ];
}

/** The members of an application's group are known only where it is open. */
function holdersOf(
  keeper: GroupKeeper,
  group: GroupRecord,
  open: InspectedCluster | undefined,
): readonly NodeId[] {
  const all = keeper.node.consensus.status.members?.members.map(({ id }) => id) ?? [];
  if (group.kind === undefined) return all.filter((id) => group.nodes?.includes(id) ?? true);
  const members = open && participants(open.status.raft.membership);
  return all.filter((id) => members?.has(id));
}

function stateOf({ leadership, status }: InspectedCluster): GroupReport['state'] {
  if (!leadership.isServing) return 'noLeader';
  const lacksCopy = status.lacksCopy === true || missingCopyOf(status) !== undefined;
  return lacksCopy ? 'catchingUp' : 'serving';
}
