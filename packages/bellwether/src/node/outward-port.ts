import type { Server } from 'node:net';
import { OutwardPort } from '@bellwether/cluster/internal';
import type { Logger } from '../common/log/logger.ts';
import type { NodeConfig } from './node-config.ts';

/** The settings that show whether a cluster spans machines. */
export type PeerSettings = Pick<NodeConfig, 'members' | 'discovery'>;

interface Place {
  /** As configured. */
  readonly host: string | undefined;
  readonly use: string;
  readonly settings: PeerSettings;
  readonly log: Logger;
}

/** Logs the address of a listening `server`, and lets the cluster's other machines reach it. */
export function openOutward(server: Server, { host, use, settings, log }: Place): OutwardPort {
  const { members, discovery } = settings;
  const port = new OutwardPort({
    server,
    host,
    use,
    onEvent: (text, { event }) => log.event(event, text),
  });
  port.setPeers([...members.map((member) => member.host), ...(discovery ? [discovery.name] : [])]);
  return port;
}
