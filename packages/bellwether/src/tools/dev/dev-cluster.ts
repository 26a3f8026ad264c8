import {
  type ChildExit,
  type ChildNode,
  describeExit,
  type NodeProgram,
  startChild,
} from './child-node.ts';
import { changesBetween, isReady, leaderOf, type NodeView, tableOf } from './cluster-view.ts';
import { lastLines, removePids, writePids } from './data-directory.ts';
import { clientsOf, DEV_HOST, type DevNode } from './dev-layout.ts';
import { DEV_SUPER_USER } from './dev-limits.ts';
import type { ChildReport } from './node-report.ts';
import type { Screen } from './screen.ts';

const LOG_LINES_SHOWN = 12;
const STOP_MS_MAX = 8_000;
/** A process that ran longer than this restarts after the minimum delay. */
const LIVED_MS_MIN = 10_000;
/** Not immediately: a starting process uses a core that the others need for the election. */
const RESTART_MS_MIN = 250;
const RESTART_MS_MAX = 10_000;

export interface DevClusterOptions {
  readonly nodes: readonly DevNode[];
  readonly directory: string;
  readonly program: NodeProgram;
  readonly whenChildEnds: 'report' | 'restart';
  readonly screen: Screen;
}

interface Member {
  readonly node: DevNode;
  child: ChildNode | undefined;
  view: NodeView;
  /** The restart delay, which grows while the process keeps exiting soon after its start. */
  restartMs: number;
  restartTimer: NodeJS.Timeout | undefined;
}

/** Supervises the processes of a local cluster. */
export class DevCluster {
  readonly #options: DevClusterOptions;
  readonly #members: readonly Member[];
  #wasReady = false;
  #isStopping = false;
  #onEnded: (exitCode: number) => void = () => undefined;
  #exitCode = 0;

  constructor(options: DevClusterOptions) {
    this.#options = options;
    this.#members = options.nodes.map((node) => {
      const clients = `${DEV_HOST}:${node.clientPort}`;
      const view = { id: node.id, pid: undefined, clients, report: undefined, ended: undefined };
      return { node, child: undefined, view, restartMs: RESTART_MS_MIN, restartTimer: undefined };
    });
  }

  /** Starts every process, and resolves with the exit code when the last one has stopped. */
  run(): Promise<number> {
    return new Promise((resolve) => {
      this.#onEnded = resolve;
      for (const member of this.#members) this.#start(member);
    });
  }

  /** Stops every process. After a timeout, or on a second call, they are killed. */
  stop(exitCode: number): void {
    if (this.#isStopping) {
      this.#signalAll('SIGKILL');
      return;
    }
    this.#isStopping = true;
    this.#exitCode = exitCode;
    for (const member of this.#members) clearTimeout(member.restartTimer);
    this.#signalAll('SIGTERM');
    setTimeout(() => this.#killLate(), STOP_MS_MAX).unref();
    this.#endIfAlone();
  }

  /** Leaves out a node that has not reported yet, because the signal could end it. */
  reopenLogs(): void {
    for (const { child, view } of this.#members) {
      if (view.report !== undefined) child?.kill('SIGHUP');
    }
  }

  #start(member: Member): void {
    member.child = startChild(member.node, this.#options.program, {
      onReport: (report) => this.#onReport(member, report),
      onExit: (exit) => this.#onExit(member, exit),
    });
    this.#update(member, { pid: member.child.pid, report: undefined, ended: undefined });
    this.#writePids();
  }

  #onReport(member: Member, report: ChildReport): void {
    if (member.child === undefined) return;
    this.#update(member, { report });
  }

  #onExit(member: Member, exit: ChildExit): void {
    const { child, view } = member;
    member.child = undefined;
    this.#writePids();
    if (this.#isStopping) {
      this.#update(member, { pid: undefined, report: undefined, ended: 'stopped' });
      this.#endIfAlone();
      return;
    }
    const how = describeExit(exit);
    this.#options.screen.line(`node ${view.id} (pid ${view.pid}) ${how}`);
    if (view.report === undefined) this.#showLog(member.node);
    this.#update(member, { pid: undefined, report: undefined, ended: how });
    this.#afterExit(member, child, view.report);
  }

  /** @param report the last report of the process that exited */
  #afterExit(member: Member, child: ChildNode | undefined, report: ChildReport | undefined): void {
    if (this.#options.whenChildEnds === 'restart') {
      // A node that was serving did not fail to start: it was killed on purpose, so restart it
      // quickly.
      if (report?.isServing === true) member.restartMs = RESTART_MS_MIN;
      this.#restartLater(member, child);
    } else if (report === undefined && !this.#wasReady) {
      this.#options.screen.line(`node ${member.view.id} failed to start; stopping the others`);
      this.stop(1);
    } else if (this.#members.every((other) => other.child === undefined)) {
      this.#options.screen.line('no node is left');
      this.stop(1);
    }
  }

  #restartLater(member: Member, child: ChildNode | undefined): void {
    const livedMs = child === undefined ? 0 : performance.now() - child.startedMs;
    const isYoung = livedMs < LIVED_MS_MIN;
    const delayMs = isYoung ? member.restartMs : RESTART_MS_MIN;
    member.restartMs = isYoung ? Math.min(RESTART_MS_MAX, 2 * delayMs) : RESTART_MS_MIN;
    member.restartTimer = setTimeout(() => {
      this.#start(member);
      this.#options.screen.line(`node ${member.view.id} (pid ${member.view.pid}) was restarted`);
    }, delayMs);
  }

  #showLog(node: DevNode): void {
    this.#options.screen.line(`the end of ${node.logFile}:`);
    for (const line of lastLines(node.logFile, LOG_LINES_SHOWN)) {
      this.#options.screen.line(`    ${line}`);
    }
  }

  /** Updates a member's state, and prints the changes. */
  #update(member: Member, change: Partial<NodeView>): void {
    const before = this.#views();
    member.view = { ...member.view, ...change };
    const after = this.#views();
    this.#options.screen.table(tableOf(after));
    if (!this.#isStopping) this.#showChanges(before, after);
  }

  #showChanges(before: readonly NodeView[], after: readonly NodeView[]): void {
    for (const line of changesBetween(before, after)) this.#options.screen.line(line);
    const leader = leaderOf(after);
    if (this.#wasReady || leader === undefined || !isReady(after)) return;
    this.#wasReady = true;
    const { nodes, screen } = this.#options;
    screen.line(`cluster ready: leader ${leader.id}, clients ${clientsOf(nodes)}`);
    const [first] = after;
    screen.line(`check its health: bellwether health --server ${first?.clients}`);
    const probes = nodes.map(({ healthPort }) => `http://${DEV_HOST}:${healthPort}/heartbeat`);
    screen.line(`probes (also /live, /ready, /leader, /follower): ${probes.join(' ')}`);
    const pages = nodes.find(({ adminPort }) => adminPort > 0);
    if (pages === undefined) return;
    const [user, password] = DEV_SUPER_USER.split(':');
    screen.line(
      `dashboard: http://${DEV_HOST}:${pages.adminPort}/ (user ${user}, password ${password})`,
    );
  }

  #views(): readonly NodeView[] {
    return this.#members.map((member) => member.view);
  }

  #signalAll(signal: NodeJS.Signals): void {
    for (const { child } of this.#members) child?.kill(signal);
  }

  #killLate(): void {
    for (const { child, view } of this.#members) {
      if (child === undefined) continue;
      this.#options.screen.line(
        `node ${view.id} (pid ${view.pid}) did not stop in time and was killed`,
      );
      child.kill('SIGKILL');
    }
  }

  #writePids(): void {
    const pids = new Map<number, number>();
    for (const { child, node } of this.#members) if (child) pids.set(node.id, child.pid);
    writePids(this.#options.directory, pids);
  }

  #endIfAlone(): void {
    if (this.#members.some(({ child }) => child !== undefined)) return;
    removePids(this.#options.directory);
    this.#onEnded(this.#exitCode);
  }
}
