/* Proposes the `check` commands through whose results the replicas compare their contents. */
import { realTime } from '@bellwether/basics';
import { NODE_LIMITS } from './limits.ts';
import { ignore, type Replica } from './replica.ts';
import { writeUpkeep } from './writes/upkeep.ts';

/** While replicas differ, an idle database is compared this often, to notice the end of that. */
const DIVERGED_PASS_GAP_MS = 5000;

/** Runs until the node stops. */
export function startChecks(replica: Replica): void {
  const { machine } = replica;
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
  void paceChecks(replica);
}

/** A check fails under overload, or if this replica catches up from a snapshot meanwhile. */
async function checkUntilDone(replica: Replica, cursor: string): Promise<void> {
  while (replica.cluster.failure === undefined) {
    try {
      return void (await writeUpkeep(replica, { kind: 'check', cursor }));
    } catch {
      await rest(NODE_LIMITS.passGapMs);
    }
  }
}

/** Only the leader checks. Two would do no harm, so it needs no `lead`, whose hold is costly. */
async function paceChecks(replica: Replica): Promise<void> {
  const { cluster } = replica;
  const { checks } = replica.machine;
  let checkedMs = realTime.nowMs();
  for (;;) {
    const sliceGapMs = Math.max(NODE_LIMITS.checkGapMsMin, checks.tookMs / NODE_LIMITS.checkShare);
    const gapMs = checks.cursor === '' ? NODE_LIMITS.passGapMs : 0;
    await rest(Math.max(gapMs, Math.min(sliceGapMs, NODE_LIMITS.checkGapMsMax)));
    if (cluster.failure !== undefined) return;
    if (cluster.leadership.role !== 'leader' || !cluster.leadership.isServing) {
      checkedMs = realTime.nowMs();
      continue;
    }
    const { divergence } = cluster.status;
    const idleMs = divergence ? DIVERGED_PASS_GAP_MS : NODE_LIMITS.idlePassGapMs;
    const isOverdue = realTime.nowMs() - checkedMs >= idleMs;
    const isDue = checks.cursor !== '' || checks.needsPass || isOverdue;
    const isImporting = replica.machine.databaseFacts.isImporting();
    if (!isDue || isImporting || !hasPeers(replica)) continue;
    // A check that fails, for example under overload, is repeated.
    await writeUpkeep(replica, { kind: 'check', cursor: checks.cursor }).catch(ignore);
    checkedMs = realTime.nowMs();
  }
}

const rest = (ms: number): Promise<void> =>
  new Promise((resolve) => realTime.setTimeout(resolve, ms).unref());

const hasPeers = ({ cluster }: Replica): boolean => (cluster.members?.members.length ?? 0) > 1;
