import { managedNodeOf } from '@bellwether/cluster/internal';
import type { Script } from '../event-loops.ts';
import { Register } from '../services/register.ts';
import { repeat } from '../thread.ts';
import { LIBRARY_TUNING } from './simulated-cluster.ts';
import type { SimulatedReplica } from './simulated-replica.ts';

const WRITE_INTERVAL_MS = 400;

export const BAD_JOBS = [
  'crashing-item',
  'blocking-item',
  'crashing-singleton',
  'crashing-cron',
  'crashing-route',
  'silent-holder',
] as const;
/** Work that harms each replica that runs it, or healthy work whose replicas come to harm. */
export type BadJob = (typeof BAD_JOBS)[number];

/** The code that one replica runs. */
export interface Program {
  /** Why it is not ready; undefined if it is. */
  readonly problem: string | undefined;
  /** Handles SIGTERM, and ends the process. */
  terminate(): void;
}

/** The program of all replicas, and the checks of what they see. */
export interface Workload {
  /** Called on the replica's thread. */
  start(replica: SimulatedReplica): Program;
  /** A replica is about to crash, and the others must take over its work in time. */
  expectTakeover?(): void;
  /** Adds the job, and waits until it does no more harm. */
  runBadJob?(kind: BadJob): Script;
  /** Silences a holder for half of its strict lease, and then until another has taken over. */
  outlastLease?(): Script;
  /** Waits for the work that is left after the last step, and checks its outcome. */
  finish?(): Script;
  /** Returns a function that says what has not made progress since this call, if anything. */
  watchProgress(replicas: readonly SimulatedReplica[]): () => string | undefined;
}

/** A state machine of the library, to which every replica writes. */
export const REGISTER_WORKLOAD: Workload = {
  start(replica) {
    const formation = replica.form({
      startNode(_plan, onDone) {
        const onFatal = (error: Error): void => formation.fail(error);
        const consensus = replica.startNode(
          Object.assign(new Register(), { onFatal }),
          LIBRARY_TUNING,
        );
        consensus.onStatus = () =>
          onDone(managedNodeOf(consensus, { saveState: (done) => done('a file') }));
      },
      stopNode: () => replica.stopNode(),
    });
    const write = (): void => {
      if (formation.problem !== undefined) return;
      replica.node?.process?.host.propose(Buffer.from(`${replica.name} ${replica.clock.nowMs()}`));
    };
    repeat(replica.thread, () => WRITE_INTERVAL_MS, write);
    return {
      get problem() {
        return formation.problem;
      },
      terminate: () => formation.leave(() => replica.exit()),
    };
  },

  watchProgress(replicas) {
    const indexes = (): number[] => replicas.map(({ core }) => core?.commitIndex ?? 0);
    const newest = Math.max(...indexes());
    return () => (indexes().every((index) => index > newest) ? undefined : 'writes do not commit');
  },
};
