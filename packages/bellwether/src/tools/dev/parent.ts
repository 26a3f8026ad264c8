import { lastZxid } from '@bellwether/coordination';
import { leaderIdOf } from '../../node/reports/node-report.ts';
import type { RunningNode } from '../../node/start-node.ts';
import type { ZookeeperServer } from '../../zookeeper/zookeeper-server.ts';
import type { ChildReport } from './node-report.ts';

/** The polling interval for figures that change with every write. */
const FIGURES_INTERVAL_MS = 250;

/**
 * Sends the node's report to the parent process whenever it has changed, a few times a second. Call
 * the returned function after a leader change to send it at once.
 */
export function reportToParent({
  defaultGroup,
  clientAddress,
}: RunningNode<ZookeeperServer>): () => void {
  let last = '';
  const report = (): void => {
    const node = defaultGroup.report();
    const message: ChildReport = {
      type: 'report',
      clientAddress,
      ...node.leadership,
      leaderId: leaderIdOf(node),
      appliedIndex: node.appliedIndex,
      zxid: lastZxid(defaultGroup.service.coordinator),
      sessions: node.load.sessions,
    };
    const text = JSON.stringify(message);
    if (text === last) return;
    last = text;
    send(message);
  };
  setInterval(report, FIGURES_INTERVAL_MS).unref();
  report();
  return report;
}

function send(message: ChildReport): void {
  if (!process.connected) return;
  // The `disconnect` event handles a parent that is exiting, so errors are ignored.
  process.send?.(message, undefined, undefined, () => undefined);
}
