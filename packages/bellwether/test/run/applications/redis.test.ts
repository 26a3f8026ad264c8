import { existsSync } from 'node:fs';
import { poll, runLater } from '@bellwether/testbed';
import { Redis } from 'ioredis';
import { expect } from 'vitest';
import { type Address, type Client, type Installation, Unavailable } from './application.ts';
import { WAIT_MS_MAX } from './machines.ts';
import { describeApplication } from './suite.ts';

const SERVER = '/usr/bin/redis-server';
/** Without one, Redis serves only loopback, from which a client of a /tcp port does not come. */
const PASSWORD = 'unchanged';

async function install(): Promise<Installation> {
  // With the default, `everysec`, Redis sometimes answers before it writes.
  const ofFile = ['--appendonly', 'yes', '--appendfsync', 'always'];
  const settings = ['--dir', 'data', ...ofFile, '--requirepass', PASSWORD];
  return {
    version: /v=(\S+)/.exec(await runLater(SERVER, ['--version']))![1]!,
    deploy() {},
    commandFor: ({ host, port }) => [SERVER, '--bind', host, '--port', `${port}`, ...settings],
  };
}

/** Keeps one connection to each address, and never repeats a command. */
class RedisClient implements Client {
  readonly #connections = new Map<string, Redis>();
  #failovers = 0;

  async write(via: Address, key: string, value: string): Promise<void> {
    await this.#send(via, (redis) => redis.hset('notes', key, value));
  }

  async readAll(via: Address): Promise<ReadonlyMap<string, string>> {
    return new Map(Object.entries(await this.#send(via, (redis) => redis.hgetall('notes'))));
  }

  /** Large values stand in for uploads, and make a rewrite take a while. */
  async upload(via: Address, key: string, bytes: Buffer): Promise<string> {
    await this.#send(via, (redis) => redis.set(key, bytes));
    return key;
  }

  async download(via: Address, key: string): Promise<Buffer> {
    const bytes = await this.#send(via, (redis) => redis.getBuffer(key));
    if (bytes === null) throw new Error('there is no such key');
    return bytes;
  }

  /** By turns: no rewrite, one that has just replaced the files, and one that has just begun. */
  async beforeFailover(via: Address): Promise<void> {
    const turn = this.#failovers++ % 3;
    if (turn === 0) return;
    await this.#send(via, (redis) => redis.bgrewriteaof());
    if (turn === 2) return;
    const state = await poll('the end of the rewrite', WAIT_MS_MAX, async () => {
      const info = await this.#send(via, (redis) => redis.info('persistence'));
      return /aof_rewrite_(in_progress|scheduled):1/.test(info) ? undefined : info;
    });
    expect(state).toContain('aof_last_bgrewrite_status:ok');
  }

  close(): void {
    for (const redis of this.#connections.values()) redis.disconnect();
  }

  async #send<T>(via: Address, command: (redis: Redis) => Promise<T>): Promise<T> {
    try {
      return await command(this.#connectionTo(via));
    } catch (error) {
      const { name, message } = error as Error;
      throw name === 'ReplyError' ? error : new Unavailable(`${via.host}: ${message}`);
    }
  }

  /** ioredis holds the commands back until Redis has loaded its files. */
  #connectionTo({ host, port }: Address): Redis {
    const key = `${host}:${port}`;
    const known = this.#connections.get(key);
    if (known !== undefined && known.status !== 'end') return known;
    const redis = new Redis({ host, port, password: PASSWORD, retryStrategy: () => null });
    this.#connections.set(key, redis);
    return redis.on('error', () => undefined);
  }
}

describeApplication({
  name: 'Redis',
  folders: ['data'],
  databases: [],
  whyNot: existsSync(SERVER) ? undefined : `${SERVER} is not installed (Debian: redis-server)`,
  install,
  setUp: async () => new RedisClient(),
});
