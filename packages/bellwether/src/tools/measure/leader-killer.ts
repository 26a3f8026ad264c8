import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { UserError } from '../../common/user-error.ts';
import { askWord, type Server } from '../../remote/ask-word.ts';
import { readPids } from '../dev/data-directory.ts';

const ASK_MS_MAX = 1_000;
const POLL_MS = 20;
const BACK_MS_MAX = 20_000;

/** The mode that `srvr` reports, such as "leader"; undefined while the node is not serving. */
async function modeOf(server: Server): Promise<string | undefined> {
  try {
    return /^Mode: (\S+)/m.exec(await askWord(server, 'srvr', ASK_MS_MAX))?.[1];
  } catch {
    return undefined;
  }
}

export interface Leader {
  /** Position among the servers. */
  readonly node: number;
  readonly pid: number;
}

/**
 * Kills both processes of a node, as a machine failure would; a surviving consensus process would
 * transfer leadership. Outside Linux, only the main process can be found.
 */
export function killBothProcesses({ pid }: Leader): void {
  for (const each of [pid, ...childrenOf(pid)]) process.kill(each, 'SIGKILL');
}

function childrenOf(pid: number): readonly number[] {
  try {
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
    return children.split(' ').filter(Boolean).map(Number);
  } catch {
    return [];
  }
}

/** Finds and kills the leader of a cluster that `bellwether dev --restart` runs. */
export class LeaderKiller {
  readonly #servers: readonly Server[];
  readonly #directory: string;

  /** @param servers in the order of their ids, as `bellwether dev` lays them out */
  constructor(servers: readonly Server[], directory: string) {
    this.#servers = servers;
    this.#directory = directory;
  }

  /**
   * Waits until every node is serving and one is the leader.
   *
   * @throws UserError on timeout, or if the cluster was not started by `bellwether dev`
   */
  async untilHealthy(): Promise<Leader> {
    const deadlineMs = performance.now() + BACK_MS_MAX;
    for (;;) {
      const modes = await Promise.all(this.#servers.map(modeOf));
      const node = modes.indexOf('leader');
      const isWhole = modes.every((mode) => mode === 'leader' || mode === 'follower');
      if (isWhole && node >= 0) return { node, pid: this.#pidOf(node) };
      if (performance.now() > deadlineMs) throw new UserError(this.#explain(modes));
      await sleep(POLL_MS);
    }
  }

  #pidOf(node: number): number {
    const pid = readPids(this.#directory).get(node + 1);
    if (pid !== undefined) return pid;
    throw new UserError(
      `${this.#directory} has no pid for node ${node + 1}: --kill needs the --data directory ` +
        'of a running "bellwether dev", and its nodes in order in --server',
      2,
    );
  }

  #explain(modes: readonly (string | undefined)[]): string {
    const down = modes.flatMap((mode, node) => (mode === undefined ? [String(node + 1)] : []));
    const nodes =
      down.length === 0 ? 'there is no leader' : `node ${down.join(', ')} is not serving`;
    return `${nodes} after ${BACK_MS_MAX / 1_000} s: --kill needs "bellwether dev --restart"`;
  }
}
