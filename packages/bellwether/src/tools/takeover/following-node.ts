import { zxidText } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { Progress } from '../../common/progress.ts';
import { nodeIdOf, serverIdOf } from '../../common/server-id.ts';
import type { ServerConfig } from '../../zookeeper/server-config.ts';
import { clusterText, type ControlLink } from './control-link.ts';
import { listenForCommands } from './control-server.ts';
import type { LeaderDialer } from './dial-leader.ts';
import { Follower } from './follower.ts';
import { type LastState, lastStateOf } from './last-state.ts';
import { TAKEOVER_LIMITS } from './limits.ts';
import { LiveLogs } from './live-logs.ts';
import { OldServerMonitor } from './monitor.ts';
import type { OldServer } from './old-servers.ts';
import type { CopyStatus, Finished, Gone, NodeStatus, Commands, Plan } from './commands.ts';
import { RemoteNode } from './remote-node.ts';
import { Staging } from './staging.ts';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

export interface FollowingOptions {
  readonly link: ControlLink;
  readonly servers: readonly OldServer[];
  /** The paths of old servers' files on this machine, in the form that `import` accepts. */
  readonly oldPaths: readonly string[];
  readonly dialer: LeaderDialer;
  readonly log: Logger;
  /** True once the server that is started after `run` is serving clients. */
  readonly isServing: () => boolean;
  /** Why that server could not work with the TLS files as they are now. */
  readonly keyFault: () => string | undefined;
}

/**
 * A node from the start of `bellwether follow` until its data directory is ready. See commands.ts.
 */
export class FollowingNode implements Commands {
  readonly #options: FollowingOptions;
  readonly #config: ServerConfig;
  readonly #follower: Follower;
  readonly #monitor: OldServerMonitor;
  readonly #logs: LiveLogs;
  readonly #staging: Staging;
  readonly #progress: Progress;
  #last: LastState | undefined;
  /** Set once: this node has taken over. */
  #plan: Plan | undefined;
  #onDecided = (): void => undefined;
  #isBusy = false;

  constructor(options: FollowingOptions) {
    const { link, servers, oldPaths, dialer, log } = options;
    this.#options = options;
    this.#config = link.config;
    this.#logs = new LiveLogs(oldPaths);
    this.#staging = new Staging(link.config);
    this.#progress = { begin: (what) => log.event('takingOver', what), add: () => undefined };
    const onUpToDate = (): void => {
      this.#last = undefined;
      void this.#monitor.check();
      void this.#compareLogs();
    };
    const serverId = serverIdOf(link.config.nodeId);
    this.#follower = new Follower({ servers, serverId, dialer, log, onUpToDate });
    this.#monitor = new OldServerMonitor(servers, this.#follower);
  }

  /**
   * Resolves when the server can be started; immediately if the takeover is already complete.
   *
   * @throws DataError; the system's error
   */
  async run(): Promise<void> {
    const { link, log } = this.#options;
    this.#plan = this.#staging.recover();
    if (this.#plan === undefined) this.#staging.checkIsUnused();
    else this.#staging.checkIsCurrent(this.#plan);
    await listenForCommands(link, this, this.#staging, log);
    if (this.#plan === undefined) {
      void this.#follower.run();
      const timer = setInterval(() => this.#logProgress(), TAKEOVER_LIMITS.progressLogMs);
      await new Promise<void>((resolve) => (this.#onDecided = resolve));
      clearInterval(timer);
    }
    this.#follower.stop();
    this.#monitor.watch(log);
  }

  async status(gone: Gone): Promise<NodeStatus> {
    if (this.#follower.leader !== undefined) this.#logs.distrust();
    const [servers] = await Promise.all([this.#monitor.check(gone), this.#compareLogs()]);
    const { serverIds: logs, trouble: logTrouble } = this.#logs;
    const own = {
      node: serverIdOf(this.#config.nodeId),
      cluster: clusterText(this.#config),
      servers,
      logs,
    };
    if (this.#plan !== undefined) {
      return {
        ...own,
        phase: this.#options.isServing() ? 'serving' : 'starting',
        plan: this.#plan,
      };
    }
    this.#staging.checkIsUnused();
    this.#checkKeys();
    const { leader, trouble, members } = this.#follower;
    const known = { ...own, logTrouble, members, copy: this.#copyStatus() };
    return leader === undefined
      ? { ...known, phase: 'looking', trouble }
      : { ...known, phase: 'following', leader };
  }

  async awaited(gone: Gone): Promise<readonly string[]> {
    // Each probe adds a line to a server's log, so skip it while there is a leader.
    const { leader } = this.#follower;
    return leader === undefined ? await this.#monitor.notStopped(gone) : [leader];
  }

  finish(gone: Gone): Promise<Finished> {
    return this.#exclusively(async () => {
      await this.#checkStopped(gone);
      await checkPortsAreFree(this.#config);
      this.#checkKeys();
      const { epoch, members, proposedZxid } = this.#follower;
      const files = this.#logs.files();
      const known = { copy: this.#follower.takeCopy(), epoch, earlier: this.#last };
      this.#last = await lastStateOf(known, files, this.#progress);
      return {
        summary: this.#last?.summary,
        logs: files.map(({ serverId }) => serverId),
        members,
        proposedZxid,
      };
    });
  }

  stage({ plan, from }: Parameters<Commands['stage']>[0]): Promise<void> {
    return this.#exclusively(async () => {
      if (!this.#staging.has(plan)) await this.#put(plan, from);
      if (this.#logs.areBeyond(plan)) {
        throw new DataError('ZooKeeper is still writing its logs, though its ports do not answer');
      }
    });
  }

  async serve({ plan, ...gone }: Parameters<Commands['serve']>[0]): Promise<void> {
    if (this.#plan?.stateDigest === plan.stateDigest) return;
    await this.#exclusively(async () => {
      await this.#checkStopped(gone);
      this.#staging.commit(plan);
      this.#plan = plan;
      this.#last = undefined;
      const fields = { zxid: zxidText(plan.zxid), state: plan.stateDigest };
      this.#options.log.event('takingOver', 'taking over from ZooKeeper', fields);
      this.#onDecided();
    });
  }

  async #put(plan: Plan, from: number | undefined): Promise<void> {
    if (from !== undefined) return await this.#fetch(plan, from);
    if (this.#last?.summary.stateDigest !== plan.stateDigest)
      throw new DataError('its state has changed: ZooKeeper has run again');
    await this.#staging.write(plan, this.#last.state, this.#progress);
  }

  async #fetch(plan: Plan, from: number): Promise<void> {
    const member = this.#config.members.find(({ id }) => id === nodeIdOf(from));
    if (member === undefined) throw new DataError(`it has no member ${from}`);
    this.#options.log.event('takingOver', 'fetching the state of another node', { from });
    const other = new RemoteNode(member, this.#options.link);
    await this.#staging.fetch(plan, other).finally(() => other.close());
  }

  async #exclusively<T>(work: () => Promise<T>): Promise<T> {
    if (this.#plan !== undefined) throw new DataError('it has already taken over');
    if (this.#isBusy) throw new DataError('it is busy with another "bellwether takeover"');
    this.#isBusy = true;
    return await work().finally(() => (this.#isBusy = false));
  }

  async #checkStopped(gone: Gone): Promise<void> {
    const awaited = await this.awaited(gone);
    if (awaited.length > 0)
      throw new DataError(`ZooKeeper has not stopped at ${awaited.join(', ')}`);
  }

  #checkKeys(): void {
    const fault = this.#options.keyFault();
    if (fault !== undefined) throw new DataError(`its TLS files would not work: ${fault}`);
  }

  async #compareLogs(): Promise<void> {
    const { leader, copy, epoch } = this.#follower;
    if (leader !== undefined && copy !== undefined)
      await this.#logs.compareWith({ epoch, zxid: copy.zxid });
  }

  #copyStatus(): CopyStatus | undefined {
    const { copy, lagMs } = this.#follower;
    const state = copy
      ? {
          zxid: copy.zxid,
          digest: copy.digest,
          znodes: copy.znodeCount,
          sessions: copy.sessions.size,
        }
      : this.#last?.summary;
    if (state === undefined) return undefined;
    const { zxid, znodes, sessions, digest } = state;
    return { zxid: zxidText(zxid), lagMs, znodes, sessions, digest };
  }

  #logProgress(): void {
    const { leader } = this.#follower;
    if (leader === undefined) return;
    this.#options.log.event('following', 'following ZooKeeper', { leader, ...this.#copyStatus() });
    if (this.#logs.trouble !== undefined) void this.#compareLogs();
  }
}

/**
 * Checks all of the node's ports while the takeover can still be aborted.
 *
 * @throws DataError
 */
async function checkPortsAreFree(config: ServerConfig): Promise<void> {
  const { client, security, peerListen, admin, health, metrics } = config;
  const peers = peerListen?.need === 'ifFree' ? undefined : peerListen;
  const untilMs = performance.now() + TAKEOVER_LIMITS.settleMs;
  for (const place of [client, security?.clients?.listen, peers, admin, health, metrics]) {
    if (place?.port !== undefined) await tryPort(place.address, place.port, untilMs);
  }
}

async function tryPort(host: string | undefined, port: number, untilMs: number): Promise<void> {
  for (;;) {
    const server = createServer((socket) => socket.destroy()).listen({ host, port });
    try {
      await once(server, 'listening');
      return void server.close();
    } catch (error) {
      if (performance.now() > untilMs)
        throw new DataError(`it could not start: ${(error as Error).message}`);
      await sleep(TAKEOVER_LIMITS.stopPollMs);
    }
  }
}
