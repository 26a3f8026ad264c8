import type { GroupId } from '@bellwether/storage';
import type { ReportItem } from '../channel/deferred-reports.ts';
import { statusOf } from '../driver/status.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { ToService } from '../../shared/messages.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import type { GroupHost } from './group-host.ts';
import type { HostedGroup } from './hosted-group.ts';

/** A quiescent leader gets no ticks, so the node's verdict decides which peers are active. */
export function groupStatus(group: HostedGroup): ToService {
  const { driver, transport, lacksCopy, followedVersion } = group;
  const status = statusOf(driver);
  const progress = status.raft.progress.map((peer) => ({
    ...peer,
    recentlyActive: transport.isConnected(peer.nodeId),
  }));
  const raft = { ...status.raft, progress };
  return { type: 'status', status: { ...status, lacksCopy, followedVersion, raft } };
}

/**
 * Sends the groups' reports, a few per tick: after a node failure, hundreds have something to
 * report while elections are more urgent. An unchanged group reports nothing.
 */
export class GroupReports {
  readonly #host: GroupHost;
  readonly #post: (group: GroupId, message: ToService) => void;
  /** Ordered by due time. */
  readonly #changed = new Map<GroupId, { readonly dueMs: number; readonly items: ReportItem[] }>();

  constructor(host: GroupHost, post: (group: GroupId, message: ToService) => void) {
    this.#host = host;
    this.#post = post;
  }

  onChanged(group: GroupId): void {
    if (this.#changed.has(group)) return;
    const dueMs = this.#host.clock.nowMs() + LIMITS.statusIntervalMs;
    this.#changed.set(group, { dueMs, items: [] });
  }

  add(group: GroupId, item: ReportItem): void {
    this.onChanged(group);
    this.#changed.get(group)?.items.push(item);
  }

  tick(): void {
    let left = GROUP_LIMITS.statusesPerTick;
    for (const [id, { dueMs, items }] of this.#changed) {
      if (left-- === 0 || dueMs > this.#host.clock.nowMs()) return;
      this.#changed.delete(id);
      const group = this.#host.groups.get(id);
      if (group === undefined) continue;
      for (const message of [...items, groupStatus(group)]) this.#post(id, message);
    }
  }
}
