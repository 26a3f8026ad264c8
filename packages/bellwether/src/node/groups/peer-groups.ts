import { nodesUp } from '@bellwether/cluster/internal';
import { serverIdOf } from '../../common/server-id.ts';
import type { GroupReport } from '../../remote/reports/group-report.ts';
import type { RelayedReport } from '../../remote/reports/node-view.ts';
import { SERVER_GROUP_LIMITS } from '../limits.ts';
import { MessageKind } from '../peer-messages.ts';
import { PeerQuery } from '../peer-query.ts';
import type { Replica } from '../replica.ts';

type Answer = Omit<RelayedReport, 'node'>;

/**
 * Fetches the peers' views and groups, for a client that cannot reach those nodes: a zoo.cfg
 * rarely lists the client ports, and only a node itself knows its disk, certificates and groups.
 */
export class PeerGroups {
  readonly #defaultGroup: Replica;
  readonly #query: PeerQuery<object, Answer>;
  #underway: Promise<readonly RelayedReport[]> | undefined;

  /** Starts answering the peers with `report`. */
  constructor(defaultGroup: Replica, report: () => readonly GroupReport[]) {
    const kinds = { question: MessageKind.reportsQuestion, answer: MessageKind.reportsAnswer };
    this.#defaultGroup = defaultGroup;
    this.#query = new PeerQuery(defaultGroup, kinds, (): Answer => ({
      groups: report(),
      view: defaultGroup.view(),
    }));
  }

  /** Leaves out peers that are down or too old. Concurrent callers share one round. */
  fetch(): Promise<readonly RelayedReport[]> {
    return (this.#underway ??= this.#askAll().finally(() => (this.#underway = undefined)));
  }

  async #askAll(): Promise<readonly RelayedReport[]> {
    const { status, settings } = this.#defaultGroup;
    const peers =
      status === undefined ? [] : nodesUp(status).filter((id) => id !== settings.nodeId);
    const answers = peers.map(async (id): Promise<RelayedReport[]> => {
      const answer = await this.#query.ask(id, {}, SERVER_GROUP_LIMITS.peerReportMsMax);
      // The releases that do not know the question do not report on their links either.
      const isOld = status?.peers.find(({ nodeId }) => nodeId === id)?.link === undefined;
      if (answer === undefined && isOld) return [];
      return [{ node: serverIdOf(id), groups: answer?.groups, view: answer?.view }];
    });
    return (await Promise.all(answers)).flat();
  }
}
