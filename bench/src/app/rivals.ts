// The systems that an application's objects are compared with.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { findFreePorts, poll, ServerProcess } from '@bellwether/testbed';
import { Redis } from 'ioredis';
import { NODES, READY_TIMEOUT_MS } from '../limits.ts';
import { findRedis } from '../locks/redis.ts';
import { say } from '../program.ts';
import { whole } from '../table.ts';
import { LOAD, runWrites, type WriteResult } from './load.ts';
import {
  type OperationName,
  OPERATIONS,
  REDIS_FUNCTIONS,
  type RedisSender,
  type Send,
} from './operations.ts';

/** A caller on a running system. */
export interface Writer {
  readonly name: string;
  measure(operation: OperationName, ms: number): Promise<WriteResult>;
}

const PYTHON_NODE = fileURLToPath(new URL('../../src/app/pysyncobj_node.py', import.meta.url));

/** Runs `body` with two writers on one Redis, or with none if it is not installed. */
export function withRedisWriters<Result>(
  body: (writers: readonly Writer[]) => Promise<Result>,
): Promise<Result> {
  const found = findRedis();
  if ('missing' in found) {
    say(`Redis is skipped: ${found.missing}`);
    return body([]);
  }
  return withRedis(async (redis) => {
    await redis.function('LOAD', REDIS_FUNCTIONS);
    const read = pipelined(redis, 0);
    return body([
      writerOf(`Redis ${found.version}, waiting for a replica`, {
        read,
        write: pipelined(redis, 1),
      }),
      writerOf('Redis, not waiting', { read, write: read }),
    ]);
  });
}

function writerOf(name: string, redis: RedisSender): Writer {
  return {
    name,
    measure: (operation, ms) =>
      runWrites((key, value) => OPERATIONS[operation].onRedis(redis, key, value), ms),
  };
}

/**
 * The commands of one turn share a pipeline.
 *
 * @param replicas the number to wait for at its end; 1 makes two of three copies, as in Raft
 */
function pipelined(redis: Redis, replicas: number): Send {
  let turn:
    { pipeline: ReturnType<Redis['pipeline']>; replies: ReturnType<typeof send> } | undefined;
  const send = async (): Promise<[Error | null, unknown][]> => {
    await new Promise(setImmediate);
    const { pipeline } = turn!;
    turn = undefined;
    if (replicas > 0) pipeline.wait(replicas, 0);
    return (await pipeline.exec())!;
  };
  return async (command, ...args) => {
    turn ??= { pipeline: redis.pipeline(), replies: send() };
    const at = turn.pipeline.call(command, ...args).length - 1;
    const [error, result] = (await turn.replies)[at]!;
    if (error) throw error;
    return result;
  };
}

/** Runs `body` with a connection to a new master that has two replicas and no disk. */
export async function withRedis<Result>(body: (redis: Redis) => Promise<Result>): Promise<Result> {
  const ports = await findFreePorts(NODES);
  const servers = ports.map((port, at) => {
    const flags = ['--bind', '127.0.0.1', '--port', `${port}`, '--save', ''];
    flags.push('--repl-diskless-sync-delay', '0', '--repl-diskless-load', 'swapdb');
    if (at > 0) flags.push('--replicaof', '127.0.0.1', `${ports[0]}`);
    return new ServerProcess(['redis-server', ...flags]);
  });
  const redis = new Redis({ host: '127.0.0.1', port: ports[0]!, enableAutoPipelining: true });
  redis.on('error', () => undefined);
  try {
    await poll('Redis has two replicas', READY_TIMEOUT_MS, async () => {
      return (await redis.info()).match(/state=online/g)?.length === NODES - 1 || undefined;
    });
    return await body(redis);
  } finally {
    redis.disconnect();
    await Promise.all(servers.map((server) => server.end('SIGKILL')));
  }
}

/** Returns a sentence, or none if it is not installed. */
export async function measurePySyncObj(python: string, ms: number): Promise<string[]> {
  const script = 'from pysyncobj.version import VERSION; print(VERSION)';
  const asked = spawnSync(python, ['-c', script], { encoding: 'utf8' });
  if (asked.status !== 0) {
    say(`PySyncObj is skipped: ${python} cannot import pysyncobj`);
    return [];
  }
  const tuned = whole((await onPySyncObj(python, 'tuned', ms)).rate);
  const plain = whole((await onPySyncObj(python, 'defaults', ms)).rate);
  return [
    `PySyncObj ${asked.stdout.trim()} sets ${tuned} keys per second if tuned, and else ${plain}.`,
  ];
}

async function onPySyncObj(python: string, settings: string, ms: number): Promise<WriteResult> {
  const addresses = (await findFreePorts(NODES)).map((port) => `127.0.0.1:${port}`);
  const nodes = addresses.map((own) => {
    const plan = JSON.stringify({ ...LOAD, ms, settings, own, addresses });
    return new ServerProcess([python, PYTHON_NODE, plan]);
  });
  try {
    // Only the leader prints a result.
    const [line] = await Promise.race(nodes.map((node) => node.waitForOutput(/^\{.*\}$/m)));
    return JSON.parse(line) as WriteResult;
  } finally {
    await Promise.all(nodes.map((node) => node.end('SIGKILL')));
  }
}
