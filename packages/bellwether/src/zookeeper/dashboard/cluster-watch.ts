import { type ClusterHealth, healthIn } from '../../remote/cluster-check/cluster-health.ts';
import { observe } from '../../remote/cluster-check/observation.ts';
import type { NodeView } from '../../remote/reports/node-view.ts';
import type { ServerAnswer } from '../../remote/server-answer.ts';
import type { Inspection } from '../reports/inspection.ts';
import { DASHBOARD_LIMITS } from './limits.ts';

/** A node as it said itself, when this one asked. */
export interface NodeSeen {
  readonly node: number;
  readonly version: string | null;
  /** How long it took to answer, connecting included. */
  readonly answerMs: number | null;
  readonly view: NodeView;
  /** Where its pages are, as a browser elsewhere would have to name it; null where it has none. */
  readonly pages: PagesPlace | null;
}

export interface PagesPlace {
  readonly host: string;
  readonly port: number;
}

/** All nodes, as this one finds them: the same as `bellwether health`, with what each says itself. */
export interface ClusterSeen {
  readonly health: ClusterHealth;
  readonly nodes: readonly NodeSeen[];
}

/** Asks the whole cluster how it is, once for all who want to know. */
export class ClusterWatch {
  readonly #inspection: Inspection;
  #asking: Promise<ClusterSeen | undefined> | undefined;
  /** By node. A node that is gone keeps its place: its page may be open still, and ask here. */
  readonly #pages = new Map<number, PagesPlace>();

  constructor(inspection: Inspection) {
    this.#inspection = inspection;
  }

  /** Undefined while this node is starting, or can't ask. */
  look(): Promise<ClusterSeen | undefined> {
    this.#asking ??= this.#ask().finally(() => (this.#asking = undefined));
    return this.#asking;
  }

  /** Where nodes have their pages, as far as they have ever said so. */
  get pages(): readonly PagesPlace[] {
    return [...this.#pages.values()];
  }

  async #ask(): Promise<ClusterSeen | undefined> {
    const { clientAddress } = this.#inspection.replica;
    if (clientAddress === undefined) return undefined;
    try {
      // A copy: its keys for TLS, if it has any, are read once.
      const observation = await observe([{ ...clientAddress }], DASHBOARD_LIMITS.clusterMsMax);
      const health = await healthIn(observation);
      const nodes = observation.answers.flatMap(nodeSeen);
      for (const { node, pages } of nodes) if (pages !== null) this.#pages.set(node, pages);
      return { health, nodes };
    } catch {
      // Its keys can't be used just now: somebody is replacing them.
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
  return [{ node, version: version ?? null, answerMs: answerMs ?? null, view, pages }];
}
