/*
 * The boundary between a node and the wire protocol that it serves. The node provides consensus,
 * membership, named groups, discovery, TLS, probes, metrics and the admin server. The protocol
 * provides a state machine and its clients.
 */
import type { BackupSource } from '@bellwether/cluster/internal';
import type { TlsListener } from '../tls/tls-listener.ts';
import type { AdminPages } from './admin/admin-server.ts';
import type { AdminCommand } from './admin/command.ts';
import type { ViewExchange } from './discovery/startup-ports.ts';
import type { NodeGroups } from './groups/node-groups.ts';
import type { MetricsText } from './metrics/metrics-server.ts';
import type { ProtocolService } from './protocol-service.ts';
import type { Replica } from './replica.ts';

/** A wire protocol, created for one node. */
export interface Protocol<S extends ProtocolService> {
  /**
   * Creates the service of one group: the default group at startup, a named one when it opens.
   *
   * @param tls accepts clients over TLS, if that is configured
   */
  createService(replica: Replica, tls: TlsListener | undefined): S;
  /** Creates the parts that exist once per node. Called before the consensus starts. */
  extend(defaultGroup: Replica<S>, groups: NodeGroups<S>): NodeExtension<S>;
  readonly discovery: ViewExchange;
}

/** The protocol's contribution to the node-wide listeners and tasks. */
export interface NodeExtension<S extends ProtocolService> {
  /** Admin commands in addition to the node's own. Each also exists below `groups/NAME/`. */
  readonly commands?: readonly AdminCommand<S>[];
  /** Serves the admin server's other paths. Called after the consensus has started. */
  readonly createPages?: () => AdminPages;
  /** The protocol's metrics, in Prometheus' text format. */
  readonly metricsText?: MetricsText;
  /** Scheduled backups require it. */
  readonly backups?: BackupSource;
  readonly onStarted?: (result: 'success' | 'failure') => void;
  /** Called last when the node stops. */
  readonly close?: () => Promise<void> | undefined;
}
