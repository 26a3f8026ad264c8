import { connect } from 'node:net';
import { lookupIn, names } from '@bellwether/basics';
import { DataError } from '../../common/data-error.ts';
import { readZooServer } from '../../common/server-line.ts';
import { nameOf } from '../../remote/ask-word.ts';
import { TAKEOVER_LIMITS } from './limits.ts';

/** A server of the ensemble that is taken over. */
export interface OldServer {
  readonly host: string;
  /** Only the leader listens here. */
  readonly port: number;
  /** Every running ZooKeeper server listens here, and no Bellwether node does. */
  readonly electionPort: number;
}

/**
 * silent: there is no evidence either way; it may be running behind a broken network or a proxy.
 */
export type Presence = 'running' | 'stopped' | 'silent';

const USUAL_PORTS = ':2888:3888';

/**
 * Parses a comma-separated list of `host` or `host:quorumPort:electionPort`.
 *
 * @throws DataError
 */
export function readOldServers(text: string): readonly OldServer[] {
  const servers = text.split(',').map((part) => {
    const one = part.trim();
    const server = readZooServer(/^(\[.*\]|[^:]*)$/.test(one) ? one + USUAL_PORTS : one);
    if ('error' in server) {
      const form = `use HOST, or HOST${USUAL_PORTS} as in its server.N line, not its client port`;
      throw new DataError(`"${one}" is not a valid ZooKeeper server: ${form}`);
    }
    return { host: server.host, port: server.port, electionPort: server.electionPort };
  });
  const twice = servers.map(nameOf).find((name, at, all) => all.indexOf(name) < at);
  if (twice !== undefined) throw new DataError(`${twice} is listed twice`);
  return servers;
}

/**
 * The result of connecting to an election port. ZooKeeper holds the connection open and waits for
 * the caller's id. A proxy, as in a service mesh, always accepts it, and drops it if the server is
 * down.
 */
export type Probe = 'held' | 'dropped' | 'refused' | 'silent';

/** Connects to the server's election port, and sends nothing. */
export function probe({ host, electionPort }: OldServer, timeoutMs: number): Promise<Probe> {
  return new Promise((resolve) => {
    const socket = connect({
      host,
      port: electionPort,
      lookup: lookupIn(names),
      timeout: timeoutMs,
    });
    let isAccepted = false;
    const end = (result: Probe): void => {
      socket.destroy();
      resolve(result);
    };
    socket.on('connect', () => {
      isAccepted = true;
      socket.setTimeout(TAKEOVER_LIMITS.holdMs).resume();
    });
    // After a pause of this process, a close that has already arrived is read first.
    socket.on('timeout', () => setImmediate(end, isAccepted ? 'held' : 'silent'));
    socket.on('end', () => end('dropped'));
    socket.on('error', (error) => {
      if (isAccepted) end('dropped');
      else end(isRefusal(error) ? 'refused' : 'silent');
    });
  });
}

/** True if the connection was refused, and none of the host's addresses timed out. */
export function isRefusal(error: Error): boolean {
  const errors = (
    error instanceof AggregateError ? error.errors : [error]
  ) as NodeJS.ErrnoException[];
  const codes = errors.map(({ code }) => code);
  return codes.includes('ECONNREFUSED') && !codes.includes('ETIMEDOUT');
}
