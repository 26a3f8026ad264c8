import { lastZxid } from '@bellwether/coordination';
import { leaderIdOf } from '../../node/reports/node-report.ts';
import type { RunningNode } from '../../node/start-node.ts';
import { ZookeeperServer } from '../../zookeeper/zookeeper-server.ts';
import type { ChildReport } from './node-report.ts';

/** How often figures that change with every write are looked at. */
const FIGURES_INTERVAL_MS = 250;

/**
 * Reports to the parent process: at once when the returned function is called, which a change of
 * leadership is to do, and the figures when they have changed, a few times a second.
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
  // A parent that is just going away is noticed by its `disconnect`; there is nothing to do here.
  process.send?.(message, undefined, undefined, () => undefined);
}
