import type { ClusterSeen } from '../link/messages.ts';
import { quoted } from './command-line.tsx';

/** Returns the value for `--server`. */
export function serversOf({ health }: ClusterSeen): string {
  return quoted(health.nodes.flatMap(({ clients }) => clients ?? []).join(','));
}
