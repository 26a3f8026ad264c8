import type { ClusterSeen } from '../link/messages.ts';
import { quoted } from './command-line.tsx';

/** The flags with which a command reaches this cluster. */
export function targetOf({ health, configFile }: ClusterSeen): string {
  const servers = quoted(health.nodes.flatMap(({ clients }) => clients ?? []).join(','));
  return `--server ${servers}${configFile === undefined ? '' : ` --config ${quoted(configFile)}`}`;
}
