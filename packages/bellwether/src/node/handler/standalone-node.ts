import { realTime } from '@bellwether/basics';
import type {
  GroupKeeper,
  GroupRecord,
  InspectedCluster,
  Inspection,
} from '@bellwether/cluster/internal';
import { Refusal } from '../../common/refusal.ts';
import type { GroupReport } from '../../remote/reports/group-report.ts';
import { machineFiguresOf, machineOf, machineReportOf } from '../groups/machine-report.ts';
import { NODE_LIMITS } from '../limits.ts';
import { PeerMessages } from '../peer-messages.ts';
import type { PeerLinks } from '../peer-query.ts';
import { type PeerViews, peerViews } from '../peer-views.ts';
import { problemOfMachine } from '../probes/machine-condition.ts';
import { isBeingCopied } from '../probes/replica-condition.ts';
import { MachineReporter } from '../reports/machine-reporter.ts';
import { Waits } from '../waits.ts';
import type { EmbeddedNode, Product } from './embedded-node.ts';
import { divergencesOf } from './divergences.ts';

/** A Cluster or a ClusterHost. */
export interface Inspected {
  readonly inspection: Inspection;
}

/** The node of a standalone database, a Cluster or a ClusterHost. It has no timer while idle. */
export class StandaloneNode implements EmbeddedNode {
  readonly product: Product;
  readonly cluster: InspectedCluster;
  readonly defaultGroup: MachineReporter;
  readonly keeper: GroupKeeper | undefined;
  readonly views: PeerViews;
  readonly #owner: Inspected;
  #hasBeenReady: boolean;

  /** Starts answering the checks of the other nodes. */
  constructor(owner: Inspected) {
    const { host, database } = owner.inspection;
    const groups = () => this.#eachGroup(machineFiguresOf).flat();
    this.#owner = owner;
    // Under discovery, a start resolves only then.
    this.#hasBeenReady = owner.inspection.discovered !== undefined;
    this.product = host ? 'host' : database ? 'database' : 'cluster';
    this.cluster = host?.defaultGroup ?? (owner as InspectedCluster);
    this.keeper = host?.keeper;
    this.defaultGroup = new MachineReporter(this.cluster, { groups });
    this.views = peerViews(linksOf(this.cluster), () => ({
      view: this.defaultGroup.view(),
      groups: this.groupReports(),
    }));
  }

  /** A node that the program has stopped has not failed. */
  get failure(): Error | undefined {
    const { failure } = this.cluster;
    if (failure === undefined) return this.#owner.inspection.discovered?.failure;
    return failure.code === 'STOPPED' ? undefined : failure;
  }

  /** Why the node never serves again; undefined while it runs. */
  get ending(): string | undefined {
    const stopped = this.product === 'database' ? 'the database is closed' : 'the node was stopped';
    return this.failure?.message ?? (this.#owner.inspection.isStopping ? stopped : undefined);
  }

  /** As on a server, a group that is down leaves the host ready for its other groups. */
  get problem(): string | undefined {
    const { discovered } = this.#owner.inspection;
    if (discovered !== undefined) return this.ending ?? discovered.problem;
    return this.ending ?? problemOfMachine(this.cluster) ?? this.keeper?.missingCopy;
  }

  whyNotServing(): string | undefined {
    const { problem, ending } = this;
    this.#hasBeenReady ||= problem === undefined;
    if (ending !== undefined || !this.#hasBeenReady) return problem;
    const { status } = this.cluster;
    const isLeftOut = this.#owner.inspection.discovered?.isLeftOut ?? !status.isMember;
    return isLeftOut || isBeingCopied(status) ? problem : undefined;
  }

  get divergences(): ReturnType<typeof divergencesOf> {
    return divergencesOf(this.keeper, this.cluster.status.divergence);
  }

  /** @throws Refusal if there is no such group */
  problemOfGroup(name: string): string | undefined {
    const open = this.keeper && machineOf(this.keeper, name);
    if (open !== undefined) return this.ending ?? problemOfMachine(open, name);
    const { problem } = this;
    if (problem !== undefined) return problem;
    if (this.keeper?.catalogue.groups.has(name)) return 'the group is not open on this node';
    throw new Refusal(404, 'there is no such group');
  }

  groupReports(): readonly GroupReport[] {
    return this.#eachGroup(machineReportOf);
  }

  #eachGroup<T>(describe: (keeper: GroupKeeper, group: GroupRecord) => T): T[] {
    const { keeper } = this;
    return keeper ? Array.from(keeper.catalogue.groups.values(), (it) => describe(keeper, it)) : [];
  }
}

function linksOf(cluster: InspectedCluster): PeerLinks {
  const { sendTo, listen } = cluster.inspection;
  const messages = new PeerMessages();
  const waits = new Waits(() => realTime.nowMs());
  const until: Waits['until'] = (isDone, timeoutMs) => {
    const timer = realTime.setInterval(() => waits.check(), NODE_LIMITS.tickMs);
    return waits.until(isDone, timeoutMs).finally(() => realTime.clearTimeout(timer));
  };
  listen((from, bytes) => {
    if (messages.dispatch(from, bytes)) waits.check();
  });
  return {
    options: { consensus: { nodeId: cluster.id, sendTo } },
    messages,
    waits: { until },
    get status() {
      return cluster.failure === undefined ? cluster.status : undefined;
    },
  };
}
