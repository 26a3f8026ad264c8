import { randomUUID } from 'node:crypto';
import {
  type ConsensusOptions,
  DiscoveredNode,
  type DiscoveredNodeOptions,
  type NodeConsensus,
  nodeConsensus,
  type OnEvent,
  processNowMs,
} from '@bellwether/cluster/internal';
import { type ProcessLimits, processLimits } from '../../node/resources/budgets.ts';
import type { System } from '../../node/system.ts';
import type { HostProcess } from '../../objects/crashes/host-process.ts';
import { HOST_PROCESS } from '../process/host-process.ts';
import { saveAbandonedState } from './abandoned-state.ts';

export type ReplicaNode = Pick<
  DiscoveredNode,
  'start' | 'leave' | 'fail' | 'releaseDirectory' | 'renewCertificates' | 'problem' | 'failure'
> &
  Partial<Pick<DiscoveredNode, 'isLeftOut' | 'leaveAtExit' | 'security'>>;

/** The parts of a replica that use the network, the disk or threads. The simulator has its own. */
export interface Platform {
  createNode(options: DiscoveredNodeOptions): ReplicaNode;
  createConsensus(options: ConsensusOptions, onEvent: OnEvent): NodeConsensus;
  readonly system?: Partial<System>;
  /** The clock that the program's thread shares with the consensus. */
  readonly processNowMs: () => number;
  /** Without it, the replica has no quotas. */
  readonly processLimits?: () => ProcessLimits;
  readonly process?: HostProcess | undefined;
  readonly saveState: typeof saveAbandonedState;
  /** Names the znodes of the replica's locks. */
  readonly uuid: () => string;
}

export const REAL_PLATFORM: Platform = {
  createNode: (options) => new DiscoveredNode(options),
  createConsensus: nodeConsensus,
  processNowMs,
  processLimits,
  process: HOST_PROCESS,
  saveState: saveAbandonedState,
  uuid: () => randomUUID(),
};
