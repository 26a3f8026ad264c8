/* Proposes the `check` commands through whose results the replicas compare their contents. */
import { realTime } from '@bellwether/basics';
import { NODE_LIMITS } from './limits.ts';
import { ignore, pause, untimed, type DatabaseCluster, type Replica } from './replica.ts';

type Term = Parameters<Parameters<DatabaseCluster['lead']>[0]>[0];

/** While replicas differ, an idle database is compared this often, to notice the end of that. */
const DIVERGED_PASS_GAP_MS = 5000;

/** Runs until the node stops. */
export function startChecks(replica: Replica): void {
  const { cluster, machine } = replica;
  let isPending = false;
  const checkNow = (cursor = machine.checks.cursor): void => {
    if (isPending) return;
    isPending = true;
    void checkUntilDone(replica, cursor).then(() => (isPending = false));
  };
  machine.on('damage', () => realTime.queueMicrotask(checkNow));
  if (replica.isAlone) return;
  // The files may have changed while this replica was down. The leader makes the pass.
  if (hasPeers(replica) && machine.state?.isEmpty === false) checkNow('');
  void cluster.lead((term) => paceChecks(replica, term));
}

/** A check fails under overload, or if this replica catches up from a snapshot meanwhile. */
async function checkUntilDone({ cluster, writes }: Replica, cursor: string): Promise<void> {
  while (cluster.failure === undefined) {
    try {
      return void (await writes.write({ kind: 'check', cursor }, untimed()));
    } catch {
      await new Promise<void>((resolve) =>
        realTime.setTimeout(resolve, NODE_LIMITS.passGapMs).unref(),
      );
    }
  }
}

async function paceChecks(replica: Replica, term: Term): Promise<void> {
  const { checks } = replica.machine;
  let checkedMs = realTime.nowMs();
  while (!term.signal.aborted) {
    const sliceGapMs = Math.max(NODE_LIMITS.checkGapMsMin, checks.tookMs / NODE_LIMITS.checkShare);
    const gapMs = checks.cursor === '' ? NODE_LIMITS.passGapMs : 0;
    await pause(Math.max(gapMs, Math.min(sliceGapMs, NODE_LIMITS.checkGapMsMax)), term.signal);
    const { divergence } = replica.cluster.status;
    const idleMs = divergence ? DIVERGED_PASS_GAP_MS : NODE_LIMITS.idlePassGapMs;
    const isOverdue = realTime.nowMs() - checkedMs >= idleMs;
    const isDue = checks.cursor !== '' || checks.needsPass || isOverdue;
    const isImporting = replica.machine.databaseFacts.isImporting();
    if (!isDue || isImporting || !hasPeers(replica)) continue;
    // A check that fails, for example under overload, is repeated.
    await replica.writes
      .write({ kind: 'check', cursor: checks.cursor }, { signal: term.signal })
      .catch(ignore);
    checkedMs = realTime.nowMs();
  }
}

const hasPeers = ({ cluster }: Replica): boolean => (cluster.members?.members.length ?? 0) > 1;
