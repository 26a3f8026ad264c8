import type { Given, KeyMaterial } from '@bellwether/basics';
import type { ConsensusChannel } from '../channel/consensus-channel.ts';
import { ConsensusClient } from '../channel/consensus-client.ts';
import type { ConsensusOptions } from '../../shared/consensus-options.ts';
import { ClusterError } from '../../shared/errors.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import type { NodeStatus, PeerStatus } from '../../shared/service.ts';
import type { PeerAddress } from '../../shared/transport/transport.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';

/** The service's end of a named group's consensus. */
export class GroupClient extends ConsensusClient {
  protected override readonly failoversKept = GROUP_LIMITS.failoversKept;
  readonly #defaultGroup: ConsensusClient;

  constructor(
    options: ConsensusOptions,
    onEvent: OnEvent,
    channel: ConsensusChannel,
    defaultGroup: ConsensusClient,
  ) {
    super(options, onEvent, channel);
    this.#defaultGroup = defaultGroup;
  }

  /** A quiescent group sends no reports, so time-dependent fields come from the node's report. */
  override get status(): NodeStatus {
    const own = super.status;
    const node = this.#defaultGroup.status;
    const { role, term, commit, loadBytes } = own.vitals;
    const peers = own.peers.map((peer): PeerStatus => {
      const heard = node.peers.find(({ nodeId }) => nodeId === peer.nodeId);
      return { ...peer, silentMs: heard?.silentMs, link: heard?.link };
    });
    const vitals = { ...node.vitals, role, term, commit, loadBytes };
    const leadership = this.isSilent ? own.leadership : (this.reportedLeadership ?? own.leadership);
    return { ...own, leadership, peers, vitals, timeMs: node.timeMs };
  }

  /** The default group logs it for the whole node. */
  protected override logSilence(): void {}

  override changeMembers(): never {
    const message =
      "a group's members follow those of its hosts: use addNode, removeNode or moveGroup of the host";
    throw new ClusterError('MEMBERS_REFUSED', message);
  }

  /** Applies to the whole node, because its groups share the connections. */
  override renewCertificates(material: Given<KeyMaterial>): void {
    this.#defaultGroup.renewCertificates(material);
  }

  override setAddresses(addresses: readonly PeerAddress[]): void {
    this.#defaultGroup.setAddresses(addresses);
  }
}
