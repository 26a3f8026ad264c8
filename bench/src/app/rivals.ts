// The systems that the map's writes are compared with.
import { spawn, spawnSync } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { findFreePorts } from '@bellwether/testbed';
import { Redis } from 'ioredis';
import { NODES } from '../limits.ts';
import { findRedis } from '../locks/redis.ts';
import { say } from '../program.ts';
import { LOAD, runWrites, type WriteResult } from './load.ts';
import { killAll, tracked, until } from './replicas.ts';

/** A system that starts three processes, measures writes for `ms` after a warm-up, and stops. */
export interface Writer {
  readonly name: string;
  measure(ms: number): Promise<WriteResult>;
}

const PYTHON_NODE = fileURLToPath(new URL('../../src/app/pysyncobj_node.py', import.meta.url));

export function redisWriters(): Writer[] {
  const redis = findRedis();
  if ('missing' in redis) {
    say(`Redis is skipped: ${redis.missing}`);
    return [];
  }
  return [
    {
      name: `Redis ${redis.version}, waiting for a replica`,
      measure: (ms) => onRedis(waitingSet, ms),
    },
    { name: `Redis ${redis.version}, not waiting`, measure: (ms) => onRedis(plainSet, ms) },
  ];
}

type SetFunction = Parameters<typeof runWrites>[0];

function plainSet(redis: Redis): SetFunction {
  return (key, value) => redis.set(key, value);
}

/** The writes of one turn share a pipeline that ends in `WAIT 1`: two of three copies, as in Raft. */
function waitingSet(redis: Redis): SetFunction {
  let turn: { pipeline: ReturnType<Redis['pipeline']>; done: Promise<void> } | undefined;
  const send = async (): Promise<void> => {
    await new Promise(setImmediate);
    const { pipeline } = turn!;
    turn = undefined;
    for (const [error] of (await pipeline.wait(1, 0).exec()) ?? []) if (error) throw error;
  };
  return (key, value) => {
    turn ??= { pipeline: redis.pipeline(), done: send() };
    turn.pipeline.set(key, value);
    return turn.done;
  };
}

async function onRedis(setOf: (redis: Redis) => SetFunction, ms: number): Promise<WriteResult> {
  const ports = await findFreePorts(NODES);
  const servers = ports.map((port, at) => {
    const flags = ['--bind', '127.0.0.1', '--port', `${port}`, '--save', ''];
    flags.push('--repl-diskless-sync-delay', '0', '--repl-diskless-load', 'swapdb');
    if (at > 0) flags.push('--replicaof', '127.0.0.1', `${ports[0]}`);
    return tracked(spawn('redis-server', flags, { stdio: 'ignore' }));
  });
  const redis = new Redis({ host: '127.0.0.1', port: ports[0]!, enableAutoPipelining: true });
  redis.on('error', () => undefined);
  try {
    const online = async (): Promise<number> =>
      (await redis.info()).split('state=online').length - 1;
    await until('Redis has two replicas', async () => (await online()) === NODES - 1);
    const set = setOf(redis);
    await runWrites(set, LOAD.warmUpMs);
    return await runWrites(set, ms);
  } finally {
    redis.disconnect();
    await killAll(servers);
  }
}

export function pySyncObjWriters(python: string): Writer[] {
  const script = 'from pysyncobj.version import VERSION; print(VERSION)';
  const asked = spawnSync(python, ['-c', script], { encoding: 'utf8' });
  if (asked.status !== 0) {
    say(`PySyncObj is skipped: ${python} cannot import pysyncobj`);
    return [];
  }
  return (['tuned', 'defaults'] as const).map((settings) => ({
    name: `PySyncObj ${asked.stdout.trim()}, ${settings}`,
    measure: (ms) => onPySyncObj(python, settings, ms),
  }));
}

async function onPySyncObj(python: string, settings: string, ms: number): Promise<WriteResult> {
  const addresses = (await findFreePorts(NODES)).map((port) => `127.0.0.1:${port}`);
  const nodes = addresses.map((own) => {
    const plan = JSON.stringify({ ...LOAD, ms, settings, own, addresses });
    return tracked(spawn(python, [PYTHON_NODE, plan], { stdio: ['ignore', 'pipe', 'inherit'] }));
  });
  // Only the leader prints a result.
  const results = nodes.map(async ({ stdout }) => {
    for await (const line of createInterface(stdout)) return JSON.parse(line) as WriteResult;
    throw new Error('a PySyncObj node has ended');
  });
  try {
    return await Promise.race(results);
  } finally {
    await killAll(nodes);
  }
}
