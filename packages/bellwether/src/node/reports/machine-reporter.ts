import { Summary } from '@bellwether/basics';
import type { InspectedCluster } from '@bellwether/cluster/internal';
import type { NodeView } from '../../remote/reports/node-view.ts';
import { KnownMembers } from '../members/known-members.ts';
import { memberConfigOf } from '../members/member-note.ts';
import {
  type GroupFigures,
  modeOf,
  type NodeReport,
  type ReportedSettings,
  type Reporter,
} from './node-report.ts';
import { viewOf } from './node-view.ts';

const NO_RESOURCES: NodeReport['resources'] = { report: () => [], reachedLimits: new Set() };

/** A named group has a name, and a host's default group has named groups. */
interface Place {
  readonly groupName?: string;
  readonly groups?: () => readonly GroupFigures[];
}

/** The node report of a database or state machine. */
export class MachineReporter implements Reporter {
  readonly #cluster: InspectedCluster;
  readonly #groups: Place['groups'];
  readonly #settings: ReportedSettings;
  readonly #members: KnownMembers;
  /** The event loop is the program's, and is not sampled. */
  readonly #loopDelayMs = new Summary();

  constructor(cluster: InspectedCluster, { groupName, groups }: Place) {
    const { peers, dataDir, dataLogDir, replaceDeadAfterMs } = cluster.inspection.options;
    const members = peers.map(({ id, host, port, role = 'voter' }) => {
      return { id, host, port, role, clientPort: undefined };
    });
    this.#cluster = cluster;
    this.#groups = groups;
    this.#settings = {
      nodeId: cluster.id,
      members,
      dataDir,
      dataLogDir,
      replaceDeadAfterMs,
      groupName,
    };
    this.#members = new KnownMembers(() => cluster.status.members, members);
  }

  report(): NodeReport {
    const { status, leadership, failovers, appliedIndex, pending, inspection } = this.#cluster;
    const outstandingRequests = pending.proposals + pending.reads;
    return {
      settings: this.#settings,
      status,
      leadership,
      mode: modeOf(status, this.#members.configs),
      isCatchingUp: false,
      failovers,
      members: this.#members.configs,
      membersVersion: status.members?.version ?? 0,
      leaving: this.#members.stillLeaving(status).map(memberConfigOf),
      appliedIndex,
      load: { connections: 0, sessions: 0, outstandingRequests, commits: appliedIndex },
      resources: NO_RESOURCES,
      ...inspection.times.report(),
      loopDelayMs: this.#loopDelayMs,
      certificates: [],
      groups: this.#groups?.() ?? [],
      backups: inspection.backups,
      admin: undefined,
    };
  }

  view(): NodeView {
    return viewOf(this.report());
  }

  onLeadershipChange(listener: () => void): void {
    this.#cluster.on('leadership', listener);
  }
}
