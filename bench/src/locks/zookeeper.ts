import { randomUUID } from 'node:crypto';
import zookeeper from 'node-zookeeper-client';
import { TTL_MS, type Coordination, type Undo } from './coordination.ts';

type Client = ReturnType<typeof zookeeper.createClient>;
type Ask<T> = (onDone: (error: Error | null, value?: T) => void) => void;

const Mode = { ephemeral: 1, ephemeralSequential: 3 } as const;
const Code = { connectionLoss: -4, noNode: -101, nodeExists: -110 } as const;
const SEQUENCE_DIGITS = 10;
const DATA = Buffer.from('here');

/** A closed client fails every request with a connection loss, so it must not be retried. */
const closed = new WeakSet<Client>();

const codeOf = (error: unknown): unknown => (error as { code?: unknown }).code;
const sequenceOf = (name: string): number => Number(name.slice(-SEQUENCE_DIGITS));

function ask<T>(request: Ask<T>): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    request((error, value) => (error ? reject(error) : resolve(value)));
  });
}

/** Retries after a connection loss. Returns undefined for the error code `harmless`. */
async function retry<T>(
  client: Client,
  request: Ask<T>,
  harmless?: number,
): Promise<T | undefined> {
  for (;;) {
    try {
      return await ask(request);
    } catch (error) {
      if (harmless !== undefined && codeOf(error) === harmless) return undefined;
      if (codeOf(error) !== Code.connectionLoss || closed.has(client)) throw error;
    }
  }
}

async function childrenOf(client: Client, path: string): Promise<string[]> {
  return (
    (await retry<string[]>(client, (done) => client.getChildren(path, done), Code.noNode)) ?? []
  );
}

/** Creates exactly one contender znode, even if a reply is lost. @returns its path */
async function enter(client: Client, path: string): Promise<string> {
  const id = randomUUID();
  const mode = Mode.ephemeralSequential;
  for (;;) {
    try {
      return (await ask<string>((done) => client.create(`${path}/${id}-`, DATA, mode, done)))!;
    } catch (error) {
      if (codeOf(error) === Code.noNode) {
        await retry(client, (done) => client.create(path, DATA, done), Code.nodeExists);
      } else if (codeOf(error) !== Code.connectionLoss) throw error;
    }
    const made = (await childrenOf(client, path)).find((name) => name.startsWith(id));
    if (made !== undefined) return `${path}/${made}`;
  }
}

/**
 * The lock recipe from ZooKeeper's documentation, since the package has none. Also used as the
 * election.
 */
async function lock(client: Client, path: string): Promise<Undo> {
  const own = await enter(client, path);
  for (;;) {
    const [before] = (await childrenOf(client, path))
      .filter((name) => sequenceOf(name) < sequenceOf(own))
      .sort((a, b) => sequenceOf(b) - sequenceOf(a));
    if (before === undefined) break;
    let onGone = (): void => undefined;
    const gone = new Promise<void>((resolve) => (onGone = resolve));
    const watch: Ask<Buffer> = (done) => client.getData(`${path}/${before}`, onGone, done);
    if ((await retry(client, watch, Code.noNode)) !== undefined) await gone;
  }
  return () => retry(client, (done) => client.remove(own, -1, done), Code.noNode);
}

/** Uses node-zookeeper-client. */
export async function connectZooKeeper(hosts: readonly string[]): Promise<Coordination> {
  const client = zookeeper.createClient(hosts.join(','), { sessionTimeout: TTL_MS });
  await new Promise<void>((resolve) => {
    client.once('connected', resolve);
    client.connect();
  });
  return {
    lock: (name) => lock(client, `/${name}`),
    elect: (name) => lock(client, `/${name}`),
    async register(name) {
      await ask((done) => client.create(`/${name}`, DATA, Mode.ephemeral, done));
      return () => ask((done) => client.remove(`/${name}`, -1, done));
    },
    async watch(name, onChange) {
      await ask((done) => client.create(`/${name}`, DATA, done));
      // Its watches fire once.
      return () =>
        Promise.all([
          ask((done) => client.getData(`/${name}`, onChange, done)),
          ask((done) => client.setData(`/${name}`, DATA, -1, done)),
        ]);
    },
    close() {
      closed.add(client);
      client.close();
    },
  };
}
