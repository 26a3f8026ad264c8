import { nodesUp } from '@bellwether/cluster/internal';
import { serverIdOf } from '../../common/server-id.ts';
import type { GroupReport, RelayedGroups } from '../../remote/reports/group-report.ts';
import { SERVER_GROUP_LIMITS } from '../limits.ts';
import { MessageKind } from '../peer-messages.ts';
import { PeerQuery } from '../peer-query.ts';
import type { Replica } from '../replica.ts';

/**
 * Fetches the peers' reports of their groups, for a client that cannot reach those nodes: a
 * zoo.cfg rarely lists the client ports, and only a group's own nodes know whether it serves.
 */
export class PeerGroups {
  readonly #defaultGroup: Replica;
  readonly #query: PeerQuery<object, { readonly groups: readonly GroupReport[] }>;
  #underway: Promise<readonly RelayedGroups[]> | undefined;

  /** Starts answering the peers with `report`. */
  constructor(defaultGroup: Replica, report: () => readonly GroupReport[]) {
    const kinds = { question: MessageKind.reportsQuestion, answer: MessageKind.reportsAnswer };
    this.#defaultGroup = defaultGroup;
    this.#query = new PeerQuery(defaultGroup, kinds, () => ({ groups: report() }));
  }

  /** Leaves out peers that are down, slow or too old. Concurrent callers share one round. */
  fetch(): Promise<readonly RelayedGroups[]> {
    return (this.#underway ??= this.#askAll().finally(() => (this.#underway = undefined)));
  }

  async #askAll(): Promise<readonly RelayedGroups[]> {
    const { status, settings } = this.#defaultGroup;
    const peers =
      status === undefined ? [] : nodesUp(status).filter((id) => id !== settings.nodeId);
    const answers = peers.map(async (id): Promise<RelayedGroups[]> => {
      const answer = await this.#query.ask(id, {}, SERVER_GROUP_LIMITS.peerReportMsMax);
      return answer === undefined ? [] : [{ node: serverIdOf(id), groups: answer.groups }];
    });
    return (await Promise.all(answers)).flat();
  }
}
