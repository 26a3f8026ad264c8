// The calls whose rates are measured, each with its usual counterpart on Redis.
import type { App } from 'bellwether';

/** Sends one command to Redis. */
export type Send = (command: string, ...args: (string | number)[]) => Promise<unknown>;

export interface RedisSender {
  readonly read: Send;
  readonly write: Send;
}

export interface Operation {
  readonly title: string;
  /** Each turn begins with this long a load that is not counted. */
  readonly leadInMs?: number;
  onApp(app: App, key: string, value: string): Promise<unknown>;
  onRedis(redis: RedisSender, key: string, value: string): Promise<unknown>;
}

/** Longer than a run, so that every key is counted in one window. */
const WINDOW_MS = 3_600_000;
const RATE_LIMIT = { limit: 1e9, windowMs: WINDOW_MS, keysMax: 1e9 };
const LOCK_MS = 10_000;

/** Loaded once, and called by name. */
export const REDIS_FUNCTIONS = `#!lua name=bench
redis.register_function('swap', function(keys, args)
  if (redis.call('GET', keys[1]) or '') ~= args[1] then return redis.error_reply('conflict') end
  return redis.call('SET', keys[1], args[2])
end)
redis.register_function('hit', function(keys, args)
  local hits = redis.call('INCR', keys[1])
  if hits == 1 then redis.call('PEXPIRE', keys[1], args[1]) end
  return hits
end)
redis.register_function('unlock', function(keys, args)
  if redis.call('GET', keys[1]) ~= args[1] then return redis.error_reply('not held') end
  return redis.call('DEL', keys[1])
end)`;

const limits = new WeakMap<App, ReturnType<App['rateLimit']>>();

function consume(app: App, key: string): Promise<unknown> {
  if (!limits.has(app)) limits.set(app, app.rateLimit('load', RATE_LIMIT));
  return limits.get(app)!.consume(key);
}

/** A value begins with a number that no other call of its process has. */
const newKey = (value: string): string => `${process.pid}:${value.slice(0, 8)}`;

/** Each of the 100 callers still has its own. */
const busyKey = (key: string): string => `busy${Number(key.slice('key'.length)) % 1_000}`;

async function lockOnRedis({ write }: RedisSender, key: string, value: string): Promise<unknown> {
  await write('set', `lock:${key}`, value, 'NX', 'PX', LOCK_MS);
  return write('fcall', 'unlock', 1, `lock:${key}`, value);
}

export const OPERATIONS = {
  set: {
    title: '`map.set`',
    onApp: (app, key, value) => app.map('load').set(key, value),
    onRedis: ({ write }, key, value) => write('set', key, value),
  },
  'set-floor': {
    title: 'its write, without the map',
    onApp({ client }, key, value) {
      const path = `/floor-${key}`;
      return client.setData(path, value).catch(() => client.create(path, value));
    },
    onRedis: ({ write }, key, value) => write('set', key, value),
  },
  update: {
    title: '`map.update`',
    onApp: (app, key, value) => app.map('load').update(key, () => value),
    async onRedis({ read, write }, key, value) {
      const before = (await read('get', key)) as string | null;
      return write('fcall', 'swap', 1, key, before ?? '', value);
    },
  },
  consume: {
    title: '`rateLimit.consume`',
    onApp: consume,
    onRedis: ({ write }, key) => write('fcall', 'hit', 1, `hits:${key}`, WINDOW_MS),
  },
  'consume-new': {
    title: 'the same, each with a new key',
    onApp: (app, _, value) => consume(app, newKey(value)),
    onRedis: ({ write }, _, value) => write('fcall', 'hit', 1, newKey(value), WINDOW_MS),
  },
  counter: {
    title: '`counter.add`, one counter',
    onApp: (app) => app.counter('load').add(),
    onRedis: ({ write }) => write('incr', 'counter'),
  },
  // The last two digits of a key are the number of its caller.
  counters: {
    title: '`counter.add`, one per caller',
    onApp: (app, key) => app.counter(key.slice(-2)).add(),
    onRedis: ({ write }, key) => write('incr', `counter:${key.slice(-2)}`),
  },
  'counters-floor': {
    title: 'its two writes, without the listing',
    async onApp({ client }, key) {
      const { path } = await client.create(`/floor-${key}_`, '', { sequential: true });
      void client.delete(path);
    },
    onRedis: ({ write }, key) => write('incr', `counter:${key.slice(-2)}`),
  },
  lock: {
    title: '`lock.use`, uncontended',
    onApp: (app, key) => app.lock(key).use(() => undefined),
    onRedis: lockOnRedis,
  },
  'lock-busy': {
    title: '`lock.use`, 1,000 names in constant use',
    // The names have been idle during the turns of the other writers.
    leadInMs: 1_000,
    onApp: (app, key) => app.lock(busyKey(key)).use(() => undefined),
    onRedis: (redis, key, value) => lockOnRedis(redis, busyKey(key), value),
  },
  'lock-new': {
    title: '`lock.use`, a new name each time',
    onApp: (app, _, value) => app.lock(newKey(value)).use(() => undefined),
    onRedis: (redis, _, value) => lockOnRedis(redis, newKey(value), value),
  },
  'lock-floor': {
    title: 'its four writes, without the recipe',
    async onApp({ client, root }, key, value) {
      const parent = `${root}/locks/floor-${key}`;
      const path = `${parent}/${value.slice(0, 50)}`;
      void client.create(parent, '', { kind: 'container' });
      await client.create(path, '', { kind: 'ephemeral' });
      void client.delete(path);
      return client.delete(parent);
    },
    onRedis: lockOnRedis,
  },
} as const satisfies Record<string, Operation>;

export type OperationName = keyof typeof OPERATIONS;
