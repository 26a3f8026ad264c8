import type { OnEvent } from '@bellwether/cluster/internal';
import type { Logger } from '../../common/log/logger.ts';
import { serverIdOf, withServerIds } from '../../common/server-id.ts';

/** Logs the events of the consensus. Those that alerts search for use ZooKeeper's wording. */
export function consensusLines(log: Logger, serverId: number): OnEvent {
  return (text, { event, peer: peerId, address = '', reason, ms, bytes }) => {
    const peer = peerId && serverIdOf(peerId);
    if (event === 'peerUnreachable') {
      const line = `Cannot open channel to ${peer} at election address ${address}`;
      return log.event(event, line, { peer, reason });
    }
    if (event === 'slowFlush') {
      const flush = `fsync-ing the write ahead log in SyncThread:${serverId} took ${ms}ms`;
      const line = `${flush} which will adversely effect operation latency. File size is ${bytes} bytes`;
      return log.event(event, line, { ms });
    }
    log.event(event, withServerIds(text), { peer });
  };
}
