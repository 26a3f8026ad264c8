import { realTime } from '@bellwether/basics';
import { ownConfigFile } from '../../common/printed-commands.ts';
import { type ClusterHealth, healthIn } from '../../remote/cluster-check/cluster-health.ts';
import type { ReplicaNames } from '../../remote/cluster-check/wording/voice.ts';
import { isHeard, stateText } from '../../remote/cluster-check/node-health.ts';
import { votersUp } from '../../remote/cluster-check/quorum.ts';
import type { Observation } from '../../remote/cluster-check/observation.ts';
import type { NodeView } from '../../remote/reports/node-view.ts';
import type { ServerAnswer } from '../../remote/server-answer.ts';
import { type GroupRow, groupRows, type GroupsSeen } from './groups.ts';
import { DASHBOARD_LIMITS } from './limits.ts';

/** A node's own answer to this node's query. */
export interface NodeSeen {
  readonly node: number;
  readonly version: string | null;
  /** The response time, including the connection. */
  readonly answerMs: number | null;
  readonly view: NodeView;
  /** The peers that it has not heard from lately. Absent in older releases. */
  readonly unheard?: readonly number[];
  /** The address of its dashboard for a remote browser; null if it has none. */
  readonly pages: PagesAddress | null;
}

export interface PagesAddress {
  readonly host: string;
  readonly port: number;
}

/** The result of `bellwether health` from this node, with each node's own view. */
export interface ClusterSeen {
  readonly health: Omit<ClusterHealth, 'groups'>;
  readonly nodes: readonly NodeSeen[];
  /** The state of each of `health.nodes`, as the command line words it. Absent in older releases. */
  readonly states?: readonly string[];
  /** Includes the running voters that do not count towards a quorum. Likewise. */
  readonly votersUp?: number;
  /** This node's configuration, if the client ports accept only TLS: commands need its keys. */
  readonly configFile?: string;
  /** Present in an application. */
  readonly names?: ReplicaNames;
}

/** Asks all nodes. Resolves with undefined while this node is starting. */
export type Observe = (timeoutMs: number) => Promise<Observation | undefined>;

export interface Assessment {
  readonly health: ClusterHealth;
  readonly answers: readonly ServerAnswer[];
  /** Present in an application. */
  readonly names?: ReplicaNames | undefined;
}

export type Assess = (observation: Observation) => Promise<Assessment | undefined>;

const assessServers: Assess = async (observation) => ({
  health: await healthIn(observation),
  answers: observation.answers,
});

/** Queries the whole cluster. Concurrent callers share one query. */
export class ClusterWatch {
  readonly #observe: Observe;
  readonly #assess: Assess;
  #asking: Promise<ClusterSeen | undefined> | undefined;
  /**
   * By node. The entry of a node that is down stays, because its page may still be open and call
   * here.
   */
  readonly #pages = new Map<number, PagesAddress>();
  /** The named groups of the last two queries that had them, newest first. */
  #groups: readonly (GroupsSeen | undefined)[] = [];

  constructor(observe: Observe, assess = assessServers) {
    this.#assess = assess;
    this.#observe = observe;
  }

  /** Undefined while this node is starting, or cannot query. */
  look(): Promise<ClusterSeen | undefined> {
    this.#asking ??= this.#ask().finally(() => (this.#asking = undefined));
    return this.#asking;
  }

  /**
   * The named groups by name, from a query that viewers have caused anyway, or else a new one.
   * Undefined if no node has reported them recently.
   */
  async groups(): Promise<readonly GroupRow[] | undefined> {
    const ageMs = (): number => realTime.nowMs() - (this.#groups[0]?.atMs ?? -Infinity);
    if (ageMs() > 1.5 * DASHBOARD_LIMITS.clusterEveryMs) await this.look();
    const [newest, previous] = this.#groups;
    if (newest === undefined || ageMs() > DASHBOARD_LIMITS.groupsAgeMsMax) return undefined;
    return groupRows(newest, previous);
  }

  /** Every dashboard address that a node has ever reported. */
  get pages(): readonly PagesAddress[] {
    return [...this.#pages.values()];
  }

  async #ask(): Promise<ClusterSeen | undefined> {
    try {
      const observation = await this.#observe(DASHBOARD_LIMITS.clusterMsMax);
      const assessment = observation && (await this.#assess(observation));
      if (assessment === undefined) return undefined;
      const { answers, names } = assessment;
      const { groups, ...health } = assessment.health;
      if (groups) this.#groups = [{ atMs: realTime.nowMs(), groups }, this.#groups[0]];
      const nodes = answers.flatMap(nodeSeen);
      for (const { node, pages } of nodes) if (pages !== null) this.#pages.set(node, pages);
      const configFile = answers.some(({ server }) => 'tls' in server) && ownConfigFile();
      const words = { states: health.nodes.map(stateText), votersUp: votersUp(health) };
      return {
        health,
        nodes,
        ...words,
        ...(configFile && { configFile }),
        ...(names && { names }),
      };
    } catch {
      // The key files are being replaced.
      return undefined;
    }
  }
}

function nodeSeen({ view, version, answerMs, server }: ServerAnswer): readonly NodeSeen[] {
  if (view === undefined) return [];
  const { node, admin } = view;
  const pages = admin && {
    host: /^(0\.0\.0\.0|::)$/.test(admin.host) ? server.host : admin.host,
    port: admin.port,
  };
  const unheard = view.peers
    .filter((it) => it.silentMs === null || !isHeard(it))
    .map((it) => it.node);
  return [{ node, version: version ?? null, answerMs: answerMs ?? null, view, unheard, pages }];
}
