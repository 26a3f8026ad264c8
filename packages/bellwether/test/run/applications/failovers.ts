import { bothWays } from '@bellwether/testbed';
import { othersThan } from './machines.ts';
import type { Replicas } from './replicas.ts';

export interface Failover {
  readonly name: string;
  /** No HTTP request may fail. */
  readonly isPlanned?: true;
  /** The active replica's supervisor keeps running. */
  readonly isSurvived?: true;
  /** Returns what ends the fault, if a restart does not. */
  cause(replicas: Replicas, active: number): Promise<(() => Promise<void>) | void>;
}

/** The ways in which the active replica loses the program. */
export const FAILOVERS: readonly Failover[] = [
  { name: 'kill -9', cause: (replicas, active) => replicas.kill(active) },
  {
    name: 'kill -9 and the loss of the data folders',
    async cause(replicas, active) {
      await replicas.kill(active);
      replicas.removeData(active);
    },
  },
  {
    // Clients still reach it, so it can acknowledge what the others never get.
    name: 'a partition',
    isSurvived: true,
    cause: ({ machines }, active) =>
      machines.network.lose(othersThan(active).flatMap((other) => bothWays(active, other))),
  },
  {
    name: 'a switchover',
    isPlanned: true,
    isSurvived: true,
    cause: (replicas, active) => replicas.switchOver(othersThan(active).at(-1)!),
  },
  {
    name: 'kill -9 and the loss of the whole disk',
    async cause(replicas, active) {
      await replicas.kill(active);
      replicas.removeData(active);
      replicas.removeState(active);
    },
  },
];
