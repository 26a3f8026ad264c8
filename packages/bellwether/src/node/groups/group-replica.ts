import { isClusterError } from '@bellwether/cluster';
import type { ConsensusClient, NodeConsensus } from '@bellwether/cluster/internal';
import { type GroupRecord, type MakeConsensus } from '@bellwether/cluster/internal';
import { serverIdOf } from '../../common/server-id.ts';
import { SERVER_GROUP_LIMITS } from '../limits.ts';
import { consensusLines } from '../log/consensus-lines.ts';
import { memberConfigOf } from '../members/member-note.ts';
import type { NodeConfig } from '../node-config.ts';
import type { ProtocolService } from '../protocol-service.ts';
import { Replica } from '../replica.ts';
import { listenerOfGroup } from './group-ports.ts';

/** The parts of a node that its named groups share. */
export interface NodeParts<S extends ProtocolService> extends NodeConsensus {
  readonly defaultGroup: Replica<S>;
  readonly createService: (replica: Replica) => S;
  readonly votersKept?: number | undefined;
}

/** One named group on this node: a replica with its own consensus and client port. */
export class GroupReplica<S extends ProtocolService = ProtocolService> {
  readonly replica: Replica<S>;
  /** The reason why it accepts no clients; undefined when it does. */
  portError: string | undefined;
  readonly #consensus: ConsensusClient;
  #retry: NodeJS.Timeout | undefined;
  #listening: Promise<void> | undefined;

  constructor(group: GroupRecord, port: number, parts: NodeParts<S>, consensusOf: MakeConsensus) {
    const { options } = parts.defaultGroup;
    const settings = settingsOf(group, port, options.settings);
    const log = options.log.area(`group:${group.name}`);
    const onFatal = (error: Error): void => {
      // The default group reports a failure of the shared consensus process itself.
      if (isClusterError(error, 'CONSENSUS_FAILED')) return;
      error.message = `group ${group.name}: ${error.message}`;
      options.onFatal(error);
    };
    const lines = consensusLines(log, serverIdOf(settings.nodeId));
    const consensus = consensusOf(parts.consensusOptions, lines);
    const { certificates, adminAddress } = options.node ?? {};
    const own = { consensus, settings, log, onFatal, node: { certificates, adminAddress } };
    this.#consensus = consensus;
    this.replica = new Replica({ ...options, ...own }, parts.createService);
  }

  /** Throws if its data is unusable. Without its port, it still replicates and votes. */
  async start(): Promise<void> {
    await this.#consensus.start(this.replica);
    await (this.#listening = this.#listen());
  }

  async stop(): Promise<void> {
    await this.#listening;
    clearTimeout(this.#retry);
    await this.replica.close();
    await this.#consensus.stop();
  }

  async #listen(): Promise<void> {
    const { log } = this.replica.options;
    try {
      const { port } = await this.replica.listen();
      this.portError = undefined;
      log.event('groupOpened', 'listening for clients', { port });
    } catch (error) {
      this.portError = (error as Error).message;
      log.event('groupPortTaken', 'cannot open the client port', { reason: this.portError });
      const again = (): void => void (this.#listening = this.#listen());
      this.#retry = setTimeout(again, SERVER_GROUP_LIMITS.retryMs);
    }
  }
}

function settingsOf(group: GroupRecord, port: number, node: NodeConfig): NodeConfig {
  const { name, id, founders } = group;
  const { admin } = node;
  return {
    ...node,
    ...listenerOfGroup(node, port),
    groupName: name,
    groupId: id,
    members: founders.map(memberConfigOf),
    admin: admin && { ...admin, commandPath: `${admin.commandPath}/groups/${name}` },
  };
}
