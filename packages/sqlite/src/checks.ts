/* Proposes the `check` commands through whose results the replicas compare their contents. */
import { realTime } from '@bellwether/basics';
import { NODE_LIMITS } from './limits.ts';
import { ignore, pause, untimed, type DatabaseCluster, type Replica } from './replica.ts';

type Term = Parameters<Parameters<DatabaseCluster['lead']>[0]>[0];

/** Runs until the node stops. */
export function startChecks(replica: Replica): void {
  const { cluster, machine } = replica;
  let isPending = false;
  const checkNow = (cursor = machine.checks.cursor): void => {
    if (isPending) return;
    isPending = true;
    const checked = cluster.propose({ kind: 'check', cursor }, untimed());
    void checked.catch(ignore).then(() => (isPending = false));
  };
  machine.on('damage', () => realTime.queueMicrotask(checkNow));
  if (replica.isAlone) return;
  // The files may have changed while this replica was down. The leader continues the pass.
  if (hasPeers(replica) && machine.state?.isEmpty === false) checkNow('');
  void cluster.lead((term) => paceChecks(replica, term));
}

async function paceChecks(replica: Replica, term: Term): Promise<void> {
  const { checks } = replica.machine;
  let checkedMs = realTime.nowMs();
  while (!term.signal.aborted) {
    const sliceGapMs = Math.max(NODE_LIMITS.checkGapMsMin, checks.tookMs / NODE_LIMITS.checkShare);
    const gapMs = checks.cursor === '' ? NODE_LIMITS.passGapMs : 0;
    await pause(Math.max(gapMs, Math.min(sliceGapMs, NODE_LIMITS.checkGapMsMax)), term.signal);
    const isOverdue = realTime.nowMs() - checkedMs >= NODE_LIMITS.idlePassGapMs;
    const isDue = checks.cursor !== '' || checks.needsPass || isOverdue;
    const isImporting = replica.machine.state?.control.import?.phase === 'copying';
    if (!isDue || isImporting || !hasPeers(replica)) continue;
    // A check that fails, for example under overload, is repeated.
    await term
      .propose({ kind: 'check', cursor: checks.cursor }, { signal: term.signal })
      .catch(ignore);
    checkedMs = realTime.nowMs();
  }
}

const hasPeers = ({ cluster }: Replica): boolean => (cluster.members?.members.length ?? 0) > 1;
