import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { realTime } from '@bellwether/basics';
import { NO_NODE, type LogIndex, type NodeId } from '@bellwether/raft';
import { abandonHistory, RealFileSystem } from '@bellwether/storage';
import type { ConsensusOptions } from '../shared/consensus-options.ts';
import { ClusterError } from '../shared/errors.ts';
import type { ForeignPeer } from '../shared/history/history-status.ts';
import type { OnEvent } from '../shared/log-note.ts';
import { participants } from '../shared/membership/members.ts';
import type { NodeStatus } from '../shared/service.ts';
import { GROUPS_FOLDER } from './backup/initial-directory.ts';
import { StateDirectory } from './state-directory.ts';

interface LoneNode {
  readonly options: ConsensusOptions;
  /** True if this node's replicas are known to hold no data. */
  readonly isBlank: () => boolean;
  /** The last entry that the service has applied. */
  readonly appliedIndex: () => LogIndex;
  readonly setSuspended: (isSuspended: boolean) => void;
  /** Resolves when the node has closed its files. */
  readonly stop: () => Promise<void>;
  readonly onEvent: OnEvent;
  readonly onFatal: (error: Error) => void;
}

type Status = Pick<NodeStatus, 'history' | 'leadership' | 'raft'>;

/**
 * Ends the cluster that a node has started alone on an empty disk, once a member of its former
 * cluster dials it. Without data, the node fails with SPLIT_CLUSTER, and rejoins at its next start.
 * With data it stays suspended. See docs/internals/identity.md.
 */
export class FormerClusterWatch {
  /** Set once the node is abandoning its history. Resolves when its files are moved. */
  abandoned: Promise<void> | undefined;
  readonly #node: LoneNode;
  /** Kept while that peer is away: its cluster may only be cut off. */
  #former: ForeignPeer | undefined;
  #isDecided = false;

  constructor(node: LoneNode) {
    this.#node = node;
  }

  onStatus(status: Status): void {
    if (this.#former === undefined) {
      this.#former = formerPeerOf(status);
      if (this.#former !== undefined) this.#node.setSuspended(true);
      return;
    }
    const { leadership, raft } = status;
    const isFinal =
      leadership.leaderId === NO_NODE && this.#node.appliedIndex() >= raft.commitIndex;
    if (this.#isDecided || !isFinal) return;
    this.#isDecided = true;
    const { nodeId: peer } = this.#former;
    if (this.#mayAbandon) this.abandoned = this.#abandon(this.#former);
    else this.#node.onEvent(`${faultOf(peer)}. ${REMEDY}`, { event: 'historyConflict', peer });
  }

  /** A named group looks empty until it has replayed its own log. */
  get #mayAbandon(): boolean {
    const { options, isBlank } = this.#node;
    if (options.storage === 'memory' || options.selfRepair === false) return false;
    return !existsSync(join(options.dataDirectory, GROUPS_FOLDER)) && isBlank();
  }

  async #abandon({ nodeId: peer, identity }: ForeignPeer): Promise<void> {
    const { options, stop, onFatal } = this.#node;
    const { dataDirectory: directory, logDirectory } = options;
    await stop();
    let failure: Error;
    try {
      // First, because it must never meet the log of the other history.
      const state = new StateDirectory(directory, undefined);
      if (state.hasFiles) await state.setAside();
      const place = { fileSystem: new RealFileSystem(), directory, logDirectory };
      const aside = abandonHistory(place, identity, realTime.wallMs());
      const outcome = `It has no data, so it has moved its files to ${aside}, and rejoins that cluster when it starts again`;
      failure = new ClusterError('SPLIT_CLUSTER', `${faultOf(peer)}. ${outcome}`);
    } catch (cause) {
      const obstacle = `Its files cannot be moved aside: ${(cause as Error).message}`;
      failure = new ClusterError('DATA_DIR_FAILED', `${faultOf(peer)}. ${obstacle}`, { cause });
    }
    onFatal(failure);
  }
}

/** A node that serves has replayed its log, so its replicas show whether it has data. */
function formerPeerOf({ history, leadership, raft }: Status): ForeignPeer | undefined {
  const former = history?.foreign.find((it) => it.hasMetThisNode);
  const isAlone = former !== undefined && participants(raft.membership).size === 1;
  return isAlone && leadership.isServing && history?.origin === 'bootstrap' ? former : undefined;
}

const faultOf = (peer: NodeId): string =>
  'this node started a cluster of its own on an empty disk, but it is a member of the cluster of ' +
  `node ${peer}, so it stops serving`;

const REMEDY =
  'To return to that cluster, stop this node, move its data directory away, and start it with all ' +
  'members in its peers. The writes that it has accepted alone stay in that directory. To continue ' +
  'alone instead, remove it from that cluster and restart it';
