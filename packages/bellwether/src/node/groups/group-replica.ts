import { isClusterError } from '@bellwether/cluster';
import type {
  ConsensusClient,
  ConsensusOptions,
  GroupRecord,
  MakeConsensus,
} from '@bellwether/cluster/internal';
import { serverIdOf } from '../../common/server-id.ts';
import type { ServerConfig } from '../../zookeeper/server-config.ts';
import type { ZookeeperServerOptions } from '../../zookeeper/zookeeper-server-options.ts';
import { ZookeeperServer } from '../../zookeeper/zookeeper-server.ts';
import { consensusLines } from '../log/consensus-lines.ts';
import { memberConfigOf } from '../members/member-note.ts';
import { ownPlace } from '../own-address.ts';
import { doorOfGroup } from './group-ports.ts';
import { SERVER_GROUP_LIMITS } from './limits.ts';

/** What a group takes over from its node. */
export interface NodeParts {
  readonly options: ZookeeperServerOptions;
  readonly consensusOptions: ConsensusOptions;
  readonly unnamed: ZookeeperServer;
}

/** One named group on this node: a server like that of the node, with a tree and a port of its own. */
export class GroupServer {
  readonly service: ZookeeperServer;
  readonly options: ZookeeperServerOptions;
  /** Why it accepts no clients; undefined when it does. */
  portTrouble: string | undefined;
  readonly #consensus: ConsensusClient;
  #retry: NodeJS.Timeout | undefined;
  #listening: Promise<void> | undefined;

  constructor(group: GroupRecord, port: number, node: NodeParts, consensusOf: MakeConsensus) {
    const settings = settingsOf(group, port, node.options.settings);
    const log = node.options.log.area(`group:${group.name}`);
    const audit = node.options.audit?.ofGroup(group.name);
    const lines = consensusLines(log, serverIdOf(settings.nodeId));
    const onFatal = (error: Error): void => {
      // The node has heard of that one itself.
      if (isClusterError(error, 'CONSENSUS_FAILED')) return;
      error.message = `group ${group.name}: ${error.message}`;
      node.options.onFatal(error);
    };
    this.#consensus = consensusOf(node.consensusOptions, lines);
    this.options = { ...node.options, consensus: this.#consensus, settings, log, audit, onFatal };
    this.service = new ZookeeperServer(this.options);
    this.service.onLeadershipChange = () => {
      if (this.service.leadership.isServing) audit?.onServing();
    };
    const { adminPlace, certificates } = node.unnamed.inspection;
    const path = settings.admin?.commandPath ?? '';
    this.service.inspection.adminPlace = adminPlace && { ...adminPlace, path };
    this.service.inspection.certificates = certificates;
  }

  /** Throws when its data can't be used. Without its port it still replicates and votes. */
  async start(): Promise<void> {
    await this.#consensus.start(this.service);
    await (this.#listening = this.#listen());
  }

  async stop(): Promise<void> {
    await this.#listening;
    clearTimeout(this.#retry);
    await this.service.close();
    await this.#consensus.stop();
  }

  async #listen(): Promise<void> {
    const { log, settings } = this.options;
    try {
      const address = await this.service.listen();
      this.service.inspection.clientPlace = ownPlace(address, settings);
      this.portTrouble = undefined;
      log.event('groupOpened', 'listening for clients', { port: address.port });
    } catch (error) {
      this.portTrouble = (error as Error).message;
      log.event('groupPortTaken', 'no port for clients', { reason: this.portTrouble });
      const again = (): void => void (this.#listening = this.#listen());
      this.#retry = setTimeout(again, SERVER_GROUP_LIMITS.retryMs);
    }
  }
}

function settingsOf(group: GroupRecord, port: number, node: ServerConfig): ServerConfig {
  const { name, id, founders } = group;
  const { admin } = node;
  return {
    ...node,
    ...doorOfGroup(node, port),
    groupName: name,
    groupId: id,
    members: founders.map(memberConfigOf),
    admin: admin && { ...admin, commandPath: `${admin.commandPath}/groups/${name}` },
    linearizablePort: undefined,
    // Its members follow those of the cluster.
    reconfig: 'refused',
  };
}
