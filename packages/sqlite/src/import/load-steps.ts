/* The replicas' side of `loadFile`. */
import { realTime } from '@bellwether/basics';
import { ClusterError, CommandRejected } from '@bellwether/cluster';
import { MAGIC } from '../files/file-set.ts';
import { UPKEEP_LIMITS } from '../files/limits.ts';
import { TRANSACTION_LIMITS } from '../limits.ts';
import type { ImportStep } from '../machine/commands.ts';
import { awaitControl, ignore, type Log, type Replica, untimed, valueOf } from '../replica.ts';
import { isLoading } from './staging.ts';

/** Builds a script's step again, so that only a well-formed one enters the log. */
export async function proposeLoadStep(replica: Replica, given: ImportStep): Promise<unknown> {
  const { cluster } = replica;
  const { step, attempt = 0, at = 0, bytes } = given as Partial<Record<string, unknown>>;
  const isChunk =
    bytes instanceof Uint8Array &&
    (at === 0 ? MAGIC.equals(bytes.subarray(0, MAGIC.length)) : bytes.length > 0);
  const steps = { load: true, heartbeat: true, cancel: true, chunk: isChunk, finish: at !== 0 };
  const isValid = Object.entries(steps).some(([name, holds]) => name === step && holds);
  if (!isValid || ![attempt, at].every(Number.isSafeInteger)) {
    throw new ClusterError('BAD_COMMAND', 'a step of the load is not valid: upgrade the replicas');
  }
  const { divergence } = cluster.status;
  if (divergence !== undefined && (step === 'load' || step === 'finish')) {
    throw new CommandRejected(
      `a load would replace the data of all replicas with that of one, but ${divergence.message}: ${divergence.advice}`,
    );
  }
  const command = { kind: 'import', step, attempt, at, ...(isChunk && { bytes }) } as ImportStep;
  const propose = async () => valueOf(await cluster.propose(command, untimed()));
  return step === 'load' && !isRunning(replica) ? underLock(replica, propose) : propose();
}

const isRunning = ({ machine }: Replica): boolean => isLoading(machine.state?.control.import);

/** A write in the log is rejected during a load. The lock makes the writes wait outside of it. */
async function underLock(replica: Replica, begin: () => Promise<unknown>): Promise<unknown> {
  const { cluster, machine, writes } = replica;
  const turn = writes.newTurn({});
  const release = async (): Promise<void> => {
    while (isRunning(replica) && cluster.failure === undefined)
      await awaitControl(replica, machine.state?.control, TRANSACTION_LIMITS.leaseMs, undefined);
    writes.end(turn);
  };
  try {
    await writes.hold(turn, { options: untimed(), beganMs: 0 });
    return await begin();
  } finally {
    void release();
  }
}

/** Cancels a load whose script has gone, because the database takes no writes during one. */
export function watchLoads({ cluster, machine }: Replica, log: Log): void {
  let timer: NodeJS.Timeout | undefined;
  const watch = (): void => {
    realTime.clearTimeout(timer);
    const running = machine.state?.control.import;
    if (running === undefined || !isLoading(running)) return;
    const cancel = (): void => {
      if (cluster.failure !== undefined) return;
      log('cancelling the load of a dump, because its script has gone silent', 'warn');
      const step = { kind: 'import', step: 'cancel', attempt: running.attempt } as const;
      void cluster.propose(step, untimed()).catch(ignore).then(watch);
    };
    timer = realTime.setTimeout(cancel, UPKEEP_LIMITS.loadSilenceMsMax).unref();
  };
  machine.on('control', watch);
  watch();
}
