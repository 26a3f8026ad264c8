import { realTime } from '@bellwether/basics';
import { reachesMajority } from '@bellwether/cluster/internal';
import { hasStopSignal } from '../process/stop-signals.ts';
import type { EmbeddedServer } from './embedded-server.ts';
import type { ReplicaNode } from './platform.ts';

/** Together, these stay below the 10 s after which Docker kills a container. */
const VOTE_MS_MAX = 8_000;
const STEP_MS_MAX = 500;
/**
 * A process that has failed is about to be restarted, and its port takes requests that it will never
 * answer. Its last commands need only be sent, and the others elect at once when its sockets close.
 */
const CRASH_MS_MAX = 200;

interface ExitingReplica {
  readonly node: ReplicaNode;
  readonly server: EmbeddedServer;
  readonly endSessions: () => void;
}

/** The exit hook of a replica: it does what `close` would, as far as the consensus thread can. */
export function* handOverAtExit(
  { node, server, endSessions }: ExitingReplica,
  code: number,
): Generator<void> {
  const { consensus } = server;
  function* within(timeoutMs: number, steps: Iterable<void> = []): Generator<void> {
    const endMs = realTime.nowMs() + timeoutMs;
    for (const _ of steps) {
      consensus.pollAtExit();
      if (realTime.nowMs() >= endMs || !reachesMajority(consensus.status)) return;
      yield;
    }
  }
  const isStop = code === 0 || hasStopSignal();
  consensus.pollAtExit();
  consensus.announceStop(isStop ? 'shutdown' : 'crash');
  if (isStop) {
    yield* within(VOTE_MS_MAX, node.leaveAtExit?.());
    yield* within(STEP_MS_MAX, server.node.groups.keeper.leaveAtExit());
    yield* within(STEP_MS_MAX, consensus.transferAtExit());
  }
  // Last, because the program's other threads may work under its locks until the process has ended.
  endSessions();
  yield* within(isStop ? STEP_MS_MAX : CRASH_MS_MAX, consensus.commitAtExit());
}
