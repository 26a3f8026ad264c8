import { realTime } from '@bellwether/basics';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import { ClusterWatch, type Observe } from './cluster-watch.ts';
import { DASHBOARD_LIMITS } from './limits.ts';
import { LiveStream } from './live-stream.ts';
import { Outlook, type Predict } from './outlook.ts';

/** What the dashboard keeps for one group of this node. It has no timers without viewers. */
export class GroupView {
  readonly server: ZookeeperServer;
  readonly cluster: ClusterWatch;
  readonly outlook: Outlook;
  readonly live: LiveStream;
  readonly #shared = new Map<string, Promise<unknown>>();

  /** @param isOpen false once the group has been removed from this node */
  constructor(server: ZookeeperServer, predict: Predict, observe: Observe, isOpen: () => boolean) {
    this.server = server;
    this.cluster = new ClusterWatch(observe);
    this.outlook = new Outlook(server.inspection, predict);
    this.live = new LiveStream(server, this.cluster, isOpen);
  }

  /** Computes an answer that is the same for all users once, for all who ask at about one time. */
  shared<Answer>(key: string, compute: () => Promise<Answer>): Promise<Answer> {
    const known = this.#shared.get(key) as Promise<Answer> | undefined;
    if (known !== undefined) return known;
    const forget = (): void => void this.#shared.delete(key);
    const answer = compute();
    answer.then(() => realTime.setTimeout(forget, DASHBOARD_LIMITS.sharedMs).unref(), forget);
    this.#shared.set(key, answer);
    return answer;
  }
}
