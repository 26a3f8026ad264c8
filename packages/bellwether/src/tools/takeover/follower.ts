import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { ImportedState } from '@bellwether/coordination';
import { type LiveReplay, Observer, ObserverError, zxidText } from '@bellwether/zookeeper-files';
import type { Logger } from '../../common/log/logger.ts';
import { nameOf } from '../../remote/ask-word.ts';
import type { LeaderDialer } from './dial-leader.ts';
import { TAKEOVER_LIMITS } from './limits.ts';
import { type OldMembers, readOldMembers } from './old-members.ts';
import { isRefusal, type OldServer } from './old-servers.ts';

export type Copy = LiveReplay<ImportedState>;

export interface FollowerOptions {
  readonly servers: readonly OldServer[];
  readonly serverId: number;
  readonly dialer: LeaderDialer;
  readonly log: Logger;
  readonly onUpToDate: () => void;
}

/** Far above any real server id. */
const OBSERVER_IDS = 9_000_000_000;
const NO_ANSWER = 'it does not answer';
const NO_LEADER = 'no leader found at these quorum ports';

/** Keeps a copy of the old ensemble's state by observing its current leader. */
export class Follower {
  /** Consistent at its zxid. It is kept until a new snapshot is complete. */
  copy: Copy | undefined;
  /** The epoch of the last leader that brought the copy up to date. */
  epoch = 0;
  members: OldMembers | undefined;
  leader: string | undefined;
  /** The last connection to a leader timed out instead of being closed. */
  isCutOff = false;
  /** The reason why no leader is being followed. */
  trouble = NO_LEADER;
  /**
   * The delay of the newest transaction: this machine's clock when applied, minus the leader's
   * timestamp.
   */
  lagMs = 0;
  /** The highest zxid that a leader reported as proposed. */
  proposedZxid = 0;
  readonly #options: FollowerOptions;
  #socket: Socket | undefined;
  #isStopped = false;
  /** A snapshot transfer was started, and none has completed since. */
  #isFetching = false;
  #pauseMs: number = TAKEOVER_LIMITS.retryMs;
  #ledMs = performance.now();

  constructor(options: FollowerOptions) {
    this.#options = options;
  }

  /** Resolves after `stop`. */
  async run(): Promise<void> {
    const { servers, log } = this.#options;
    while (!this.#isStopped) {
      const troubles: string[] = [];
      for (const server of servers) {
        const trouble = this.#isStopped ? undefined : await this.#follow(server);
        if (trouble !== undefined) troubles.push(`${nameOf(server)}: ${trouble}`);
      }
      this.trouble = troubles.join('; ') || NO_LEADER;
      const isLong = performance.now() - this.#ledMs > TAKEOVER_LIMITS.leaderlessMs;
      if (!this.#isStopped && (isLong || this.epoch === 0)) log.event('notFollowing', this.trouble);
      await sleep(TAKEOVER_LIMITS.retryMs);
    }
  }

  /** Hands the copy to the caller. A leader that appears later is asked for a new snapshot. */
  takeCopy(): Copy | undefined {
    const { copy } = this;
    this.copy = undefined;
    this.#socket?.destroy();
    return copy;
  }

  stop(): void {
    this.#isStopped = true;
    this.takeCopy();
  }

  /**
   * Resolves with the reason why the connection ended; undefined if that server is not the leader.
   */
  async #follow(server: OldServer): Promise<string | undefined> {
    const { log, dialer } = this.#options;
    const startedMs = performance.now();
    const { error, isGreeted, isReached } = await this.#connect(server);
    const why = error?.message.trim() || 'it closed the connection';
    if (this.leader !== undefined) {
      log.event('following', 'lost the connection to the ZooKeeper leader', {
        leader: this.leader,
        why,
      });
      this.#ledMs = performance.now();
      this.leader = undefined;
      this.isCutOff = why === NO_ANSWER || (error as NodeJS.ErrnoException)?.code === 'ETIMEDOUT';
    }
    if (!isReached) return error === undefined || isRefusal(error) ? undefined : why;
    if (!isGreeted) {
      await sleep(TAKEOVER_LIMITS.refusedMs);
      return `it rejects observers (${why}): ${dialer.advice}`;
    }
    this.trouble = why;
    if (error instanceof ObserverError) {
      this.copy = undefined;
      log.event('copyDropped', `${why}: fetching a new snapshot`);
    }
    const { retryMs, retryMsMax } = TAKEOVER_LIMITS;
    if (performance.now() - startedMs > retryMsMax) this.#pauseMs = retryMs;
    if (this.copy === undefined || this.#isFetching) {
      await sleep(this.#pauseMs);
      this.#pauseMs = Math.min(this.#pauseMs * 2, retryMsMax);
    }
    return why;
  }

  /** Resolves when the connection closes. */
  #connect(server: OldServer): Promise<{ error?: Error; isReached: boolean; isGreeted: boolean }> {
    const socket = this.#options.dialer.dial(server, () => observer.begin());
    const observer = this.#observerOn(socket, nameOf(server));
    const end: { error?: Error; isReached: boolean } = { isReached: false };
    this.#socket = socket.setNoDelay().setTimeout(TAKEOVER_LIMITS.connectMs);
    socket.on('connect', () => {
      end.isReached = true;
      socket.setTimeout(TAKEOVER_LIMITS.silenceMs);
    });
    socket.once('data', () => socket.setTimeout(TAKEOVER_LIMITS.syncSilenceMs));
    socket.on('data', (chunk: Buffer) => this.#feed(observer, socket, chunk));
    socket.on('timeout', () => socket.destroy(new Error(NO_ANSWER)));
    socket.on('error', (error) => (end.error = error));
    return new Promise((resolve) => {
      socket.on('close', () => resolve({ ...end, isGreeted: observer.epoch !== undefined }));
    });
  }

  #feed(observer: Observer<ImportedState>, socket: Socket, chunk: Buffer): void {
    const before = this.copy?.zxid;
    try {
      observer.feed(chunk);
    } catch (error) {
      return void socket.destroy(error as Error);
    }
    const { copy } = this;
    if (copy !== undefined && copy.zxid !== before && copy.timeMs > 0) {
      this.lagMs = Math.max(0, Date.now() - copy.timeMs);
    }
    this.proposedZxid = Math.max(this.proposedZxid, observer.proposedZxid);
    if (observer.isUpToDate) return;
    this.trouble = `receiving the leader's state: ${Math.floor(socket.bytesRead / 2 ** 20)} MiB so far`;
  }

  #observerOn(socket: Socket, leader: string): Observer<ImportedState> {
    const { log, serverId, onUpToDate } = this.#options;
    const currentCopy = (): Copy | undefined => this.copy;
    const observer = new Observer<ImportedState>({
      serverId: OBSERVER_IDS + serverId,
      get copy() {
        return currentCopy();
      },
      newTree: () => {
        log.event('following', 'fetching a snapshot from ZooKeeper', { leader });
        this.#isFetching = true;
        return new ImportedState();
      },
      send: (bytes) => void socket.write(bytes),
      onReconfig: () => void socket.destroy(new Error('its members have changed')),
      onUpToDate: (copy, members) => {
        const by = copy === this.copy ? 'difference' : 'snapshot';
        this.#isFetching = false;
        this.copy = copy;
        this.leader = leader;
        this.isCutOff = false;
        this.epoch = observer.epoch ?? 0;
        this.members = readOldMembers(Buffer.from(members).toString());
        socket.setTimeout(TAKEOVER_LIMITS.silenceMs);
        log.event('following', 'up to date with ZooKeeper', {
          leader,
          by,
          zxid: zxidText(copy.zxid),
        });
        onUpToDate();
      },
    });
    return observer;
  }
}
