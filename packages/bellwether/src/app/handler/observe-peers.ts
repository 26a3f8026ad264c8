import { realTime } from '@bellwether/basics';
import type { PeerViews } from '../../node/peer-views.ts';
import type { Replica } from '../../node/replica.ts';
import type { Server } from '../../remote/ask-word.ts';
import { observeWith, type Observation } from '../../remote/cluster-check/observation.ts';
import { NoAnswer } from '../../remote/no-answer.ts';
import { answerFromView, silentAnswer, type ServerAnswer } from '../../remote/server-answer.ts';

const NO_ANSWER = new NoAnswer('no answer', 'check whether the replica is running');

/** Asks all members for their views over the peer connections. */
export function observePeers(
  replica: Replica,
  views: PeerViews,
  timeoutMs: number,
): Promise<Observation> {
  // By object, not by address: a new member may have the address of one that has crashed.
  const ids = new Map<Server, number>(
    replica.members.configs.map(({ id, host, port }) => [{ host, port }, id]),
  );
  const ask = async (server: Server): Promise<ServerAnswer> => {
    const id = ids.get(server)!;
    const askedMs = realTime.nowMs();
    const answer = await views.ask(id, {}, timeoutMs / 2);
    if (answer === undefined) return { ...silentAnswer(server), id, failure: NO_ANSWER };
    const answerMs = realTime.nowMs() - askedMs;
    return { ...answerFromView(server, answer.view), version: answer.version, answerMs };
  };
  return observeWith([...ids.keys()], ask, timeoutMs);
}
