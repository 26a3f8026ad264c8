import type { Logger } from '../../common/log/logger.ts';
import { nameOf } from '../../remote/ask-word.ts';
import { TAKEOVER_LIMITS } from './limits.ts';
import { type OldServer, type Presence, probe, type Probe } from './old-servers.ts';
import { type Gone, isGone, type ServerPresence } from './commands.ts';

/** The node's own connection to the old leader. */
export interface LeaderLink {
  /** Defined while connected. */
  readonly leader: string | undefined;
  /** The last connection timed out; a leader that stops would have closed it. */
  readonly isCutOff: boolean;
}

/** Checks whether the old servers are running. */
export class OldServerMonitor {
  readonly #servers: readonly OldServer[];
  readonly #link: LeaderLink;
  readonly #seenRunning = new Set<string>();
  /** Whether running servers hold a probe open, as last seen while the ensemble had a leader. */
  #holdsProbes = false;

  constructor(servers: readonly OldServer[], link: LeaderLink) {
    this.#servers = servers;
    this.#link = link;
  }

  async check(gone: Gone = { gone: [] }): Promise<readonly ServerPresence[]> {
    const { connectMs, unreachableMs } = TAKEOVER_LIMITS;
    const results = await Promise.all(
      this.#servers.map((one) => probe(one, isGone(nameOf(one), gone) ? unreachableMs : connectMs)),
    );
    if (this.#link.leader !== undefined) this.#holdsProbes = results.includes('held');
    return this.#servers.map((server, at) => {
      const name = nameOf(server);
      const presence = this.#presenceOf(results[at]!);
      if (presence === 'running') this.#seenRunning.add(name);
      return { name, presence, wasSeenRunning: this.#seenRunning.has(name) };
    });
  }

  /**
   * A firewall can refuse a connection to a running server, and a proxy can drop it. So a refusal
   * counts only if the leader has closed its connection too, and a drop never does.
   */
  #presenceOf(result: Probe): Presence {
    switch (result) {
      case 'held':
        return 'running';
      case 'dropped':
        return this.#holdsProbes ? 'silent' : 'running';
      case 'refused':
        return this.#link.isCutOff ? 'silent' : 'stopped';
      case 'silent':
        return 'silent';
    }
  }

  /** The servers that are or may be running. An open port overrides `--gone`. */
  async notStopped(gone: Gone): Promise<readonly string[]> {
    const mayRun = ({ name, presence }: ServerPresence): boolean =>
      presence === 'running' || (presence === 'silent' && !isGone(name, gone));
    return (await this.check(gone)).filter(mayRun).map(({ name }) => name);
  }

  /** Logs an error for each old server that comes back, for as long as this process runs. */
  watch(log: Logger): void {
    const check = async (): Promise<void> => {
      for (const { name: server, presence } of await this.check()) {
        if (presence === 'running')
          log.event('zookeeperIsBack', 'a server of the old ensemble is running', { server });
      }
    };
    void check();
    setInterval(() => void check(), TAKEOVER_LIMITS.monitorMs).unref();
  }
}
