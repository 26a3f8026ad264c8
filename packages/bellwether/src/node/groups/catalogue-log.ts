/* The default group of a tree as the log through which GroupChanges works. */
import { type CatalogueLog, ClusterError } from '@bellwether/cluster/internal';
import { Refusal } from '../../common/refusal.ts';
import { serverIdOf } from '../../common/server-id.ts';
import type { FeatureCheck } from '../feature-check.ts';
import { SERVER_GROUP_LIMITS } from '../limits.ts';
import type { Replica } from '../replica.ts';

const { changeMsMax, featureCheckMsMax } = SERVER_GROUP_LIMITS;
const NOT_IN_TIME = 'the change was not committed in time: it may still happen';

/** For an operator's request, which gets a Refusal instead of waiting for a leader. */
export function serverLogOf(replica: Replica, featureCheck: FeatureCheck): CatalogueLog {
  const { waits, catalogue } = replica;
  return {
    get failure() {
      return waits.isClosed ? new Refusal(503, 'the node is stopping') : undefined;
    },
    async readBarrier() {
      const isCurrent = replica.readBarrier('quorum');
      const hasMembers = (): boolean => replica.options.consensus.status.members !== undefined;
      if (await waits.until(() => isCurrent() && hasMembers(), changeMsMax)) return;
      throw new Refusal(503, 'this node cannot reach a leader: nothing was changed');
    },
    async propose(command) {
      if (catalogue.state.newest === 0) await checkSupport(featureCheck);
      if (await waits.until(catalogue.propose(command), changeMsMax)) return;
      throw new Refusal(504, NOT_IN_TIME);
    },
  };
}

/** For a program, which waits until its signal aborts. */
export function applicationLogOf(replica: Replica): CatalogueLog {
  const { waits, catalogue } = replica;
  const stopped = (): Error => new ClusterError('STOPPED', 'this replica has stopped');
  const until = async (
    isDone: () => boolean,
    signal: AbortSignal | undefined,
    timeoutMs: number,
  ) => {
    await waits.until(() => isDone() || signal?.aborted === true, timeoutMs);
    signal?.throwIfAborted();
    if (waits.isClosed) throw stopped();
    return isDone();
  };
  return {
    get failure() {
      return waits.isClosed ? stopped() : undefined;
    },
    async readBarrier({ signal }) {
      await until(replica.readBarrier('quorum'), signal, Infinity);
    },
    async propose(command, { signal }) {
      // A replica that catches up from a snapshot does not learn the outcome.
      while (!(await until(catalogue.propose(command), signal, changeMsMax))) {
        if (command.type !== 'remove') continue;
        throw new ClusterError('TIMED_OUT', NOT_IN_TIME, { indeterminate: true });
      }
    },
  };
}

/** A release without groups would skip the entry, and leave it out of its snapshots. */
async function checkSupport(featureCheck: FeatureCheck): Promise<void> {
  featureCheck.begin();
  const unconfirmed = await featureCheck.ask(featureCheckMsMax);
  if (unconfirmed.length === 0) return;
  const reasons = unconfirmed.map(({ nodeId, isConnected }) => {
    const why = isConnected ? 'too old for groups, or hangs: upgrade it' : 'down: start it';
    return `node ${serverIdOf(nodeId)} is ${why}`;
  });
  throw new Refusal(409, `the first group needs every member; ${reasons.join('; ')}`);
}
