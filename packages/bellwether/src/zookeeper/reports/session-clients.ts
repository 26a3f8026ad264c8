import type { NodeId } from '@bellwether/raft';
import { MessageKind } from '../../node/peer-messages.ts';
import { PeerQuery } from '../../node/peer-query.ts';
import { operationName } from '../requests/operation-names.ts';
import type { Inspection } from './inspection.ts';
import { REPORT_LIMITS } from './limits.ts';

/** The connection of a session's client. */
export interface SessionClient {
  readonly address: string;
  readonly sinceMs: number;
  readonly watches: number;
  readonly requests: number;
  readonly lastOperation: string;
  readonly latencyMsMean: number;
}

type Clients = readonly (readonly [session: number, client: SessionClient])[];

interface Answer {
  readonly clients: Clients;
}

/** Sessions are replicated, but only the node that a client is connected to knows its address. */
export class SessionClients {
  readonly #inspection: Inspection;
  readonly #query: PeerQuery<{ readonly ids: readonly number[] }, Answer>;

  constructor(inspection: Inspection) {
    const kinds = { question: MessageKind.clientsQuestion, answer: MessageKind.clientsAnswer };
    this.#inspection = inspection;
    this.#query = new PeerQuery(inspection.replica, kinds, ({ ids }): Answer => ({
      clients: ids.flatMap((id) => this.#local(id)),
    }));
  }

  /** Omits a session whose client is disconnected, or whose node does not answer. */
  async find(ids: Iterable<number>): Promise<ReadonlyMap<number, SessionClient>> {
    const byNode = new Map<NodeId, number[]>();
    for (const id of new Set(ids)) {
      const node = this.#inspection.coordinator.sessions.get(id)?.owner;
      if (node === undefined) continue;
      if (byNode.has(node)) byNode.get(node)!.push(id);
      else byNode.set(node, [id]);
    }
    const answers = await Promise.all(
      [...byNode].map(([node, own]) =>
        this.#query.ask(node, { ids: own }, REPORT_LIMITS.peerMsMax),
      ),
    );
    return new Map(answers.flatMap((answer) => answer?.clients ?? []));
  }

  #local(id: number): Clients {
    const connection = this.#inspection.connectionOf(id);
    if (connection === undefined) return [];
    const { traffic } = connection;
    const client = {
      address: connection.remote,
      sinceMs: connection.establishedMs,
      watches: this.#inspection.coordinator.watches.countOf(connection),
      requests: traffic.received,
      lastOperation: operationName(traffic.lastOpCode),
      latencyMsMean: traffic.latencyMsMean,
    };
    return [[id, client]];
  }
}
