import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { Redis } from 'ioredis';
import { Mutex } from 'redis-semaphore';
import type { System } from '../ensemble.ts';
import { NODES } from '../limits.ts';
import type { Missing } from '../systems.ts';
import type { ServerPlan } from '../zoo-config.ts';
import { TTL_MS, type Coordination, type Undo } from './coordination.ts';

const GROUP = 'bench';
/** Sentinel's default of 30 s is lowered wherever failover time matters. */
const DOWN_AFTER_MS = 1_000;

/** Servers 1 to 3 are a master and two replicas, without fsync. Servers 4 to 6 are sentinels. */
export function findRedis(): System | Missing {
  const asked = spawnSync('redis-server', ['--version'], { encoding: 'utf8' });
  if (asked.status !== 0) return { missing: 'redis-server is not in the PATH' };
  return {
    name: 'Redis with Sentinel',
    version: /v=(\S+)/.exec(asked.stdout)?.[1] ?? 'of unknown version',
    command: (file) => {
      const isSentinel = readFileSync(file, 'utf8').includes('sentinel monitor');
      return ['redis-server', file, ...(isSentinel ? ['--sentinel'] : [])];
    },
    config,
    roleOf,
  };
}

function config({ id, address, clientPort, dataDirectory, peers }: ServerPlan): string {
  const master = `${peers[0]!.address} ${peers[0]!.clientPort}`;
  const lines = [`bind ${address}`, `port ${clientPort}`, `dir "${dataDirectory}"`];
  if (id > NODES) {
    lines.push(`sentinel monitor ${GROUP} ${master} 2`);
    lines.push(`sentinel down-after-milliseconds ${GROUP} ${DOWN_AFTER_MS}`);
    lines.push(`sentinel failover-timeout ${GROUP} ${2 * DOWN_AFTER_MS}`);
  } else if (id > 1) lines.push(`replicaof ${master}`);
  return `${lines.join('\n')}\n`;
}

/** A sentinel counts as a follower once it knows all replicas and sentinels. */
async function roleOf(host: string): Promise<string | undefined> {
  const redis = quiet(new Redis(host, { retryStrategy: () => null }));
  const info = await redis.info().catch(() => '');
  redis.disconnect();
  if (info.includes('role:master')) return 'leader';
  return /master_link_status:up|slaves=2,sentinels=3/.test(info) ? 'follower' : undefined;
}

/** Ignores connection errors. Commands still reject with their own. */
function quiet(redis: Redis): Redis {
  return redis.on('error', () => undefined);
}

/**
 * Uses ioredis, with redis-semaphore's mutex as both lock and election. A watch is a subscription.
 */
export async function connectRedis(hosts: readonly string[]): Promise<Coordination> {
  const sentinels = hosts.slice(NODES).map((each) => {
    const { hostname, port } = new URL(`redis://${each}`);
    return { host: hostname, port: Number(port) };
  });
  const redis = quiet(new Redis({ sentinels, name: GROUP }));
  const subscriber = quiet(redis.duplicate());
  const watchers = new Map<string, () => void>();
  subscriber.on('message', (name: string) => watchers.get(name)?.());
  await redis.ping();
  const lock = async (name: string): Promise<Undo> => {
    const mutex = new Mutex(redis, name, { lockTimeout: TTL_MS, onLockLost: () => undefined });
    await mutex.acquire();
    return () => mutex.release();
  };
  return {
    lock,
    elect: lock,
    async register(name) {
      await redis.set(name, 'here', 'PX', TTL_MS);
      return () => redis.del(name);
    },
    async watch(name, onChange) {
      watchers.set(name, onChange);
      await subscriber.subscribe(name);
      return () => redis.multi().set(name, 'changed').publish(name, '').exec();
    },
    close() {
      redis.disconnect();
      subscriber.disconnect();
    },
  };
}
