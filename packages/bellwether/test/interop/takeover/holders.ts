/*
 * A holder takes the lock /NAME/lock, creates the ephemeral /NAME/alive, and watches the data and
 * children of /signal. Then it creates /NAME/writes/0, 1, 2 ... one at a time until both watches
 * have fired, and reports what it saw. Apart from the session timeout, every client has its default
 * settings.
 */
import { fileURLToPath } from 'node:url';
import { Client } from '@bellwether/client';
import { Lock } from '@bellwether/client/recipes';
import { wideId } from '@bellwether/zookeeper-files';
import { onTestFinished } from 'vitest';
import { started } from '../../takeover/site.ts';
import { findZooKeeperClasspath } from '../java.ts';
import { kazooPython } from '../requirements.ts';
import type { ServerProcess } from '../server-process.ts';

export interface Seen {
  /** Its id at the start and at the end, and the owners of its lock and its ephemeral. */
  readonly sessions: readonly string[];
  readonly expired: number;
  readonly writes: number;
  /** Writes that were not acknowledged. */
  readonly unknown: readonly number[];
  /** The longest time between two acknowledgements. */
  readonly pauseMs: number;
}

export interface Holder {
  seen(): Promise<Seen>;
  release(): void;
}

const beside = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

export const HOLDERS = {
  java: (servers: string) =>
    inProcess(started('java', '-cp', findZooKeeperClasspath()!, beside('Holder.java'), servers)),
  kazoo: (servers: string) => inProcess(started(kazooPython!, beside('holder.py'), servers)),
  own: ownHolder,
} as const;

async function inProcess(process: ServerProcess): Promise<Holder> {
  await process.waitForOutput(/^HOLDING$/m);
  return {
    seen: async () => JSON.parse((await process.waitForOutput(/^SEEN (.*)\n/m))[1]!) as Seen,
    release: () => process.writeLine(''),
  };
}

async function ownHolder(servers: string): Promise<Holder> {
  const client = await Client.connect(servers, { sessionTimeoutMs: 30_000 });
  const waiting = new Set(['data', 'children']);
  onTestFinished(() => {
    waiting.clear();
    return client.close();
  });
  const hold = await new Lock(client, '/own/lock').acquire();
  await client.create('/own/alive', '', { kind: 'ephemeral' });
  await client.getData('/signal', { onWatch: () => void waiting.delete('data') });
  await client.getChildren('/signal', { onWatch: () => void waiting.delete('children') });
  const session = client.sessionId;
  const written = writeWhile(client, () => waiting.size > 0);
  const seen = async (): Promise<Seen> => {
    const told = await written;
    const [lock] = (await client.getChildren('/own/lock')).children;
    const stats = [await client.exists(`/own/lock/${lock}`), await client.exists('/own/alive')];
    const owners = stats.map((stat) => wideId(stat!.ephemeralOwnerHigh, stat!.ephemeralOwnerLow));
    const sessions = [session, client.sessionId, ...owners.map((id) => `0x${id.toString(16)}`)];
    return { ...told, sessions: sessions.map(String), expired: Number(hold.signal.aborted) };
  };
  return { seen, release: () => void hold.release() };
}

async function writeWhile(
  client: Client,
  goesOn: () => boolean,
): Promise<Omit<Seen, 'sessions' | 'expired'>> {
  const told = { writes: 0, unknown: [] as number[], pauseMs: 0 };
  for (let lastMs = performance.now(); goesOn(); told.writes++) {
    try {
      await client.create(`/own/writes/${told.writes}`, Buffer.alloc(100));
      told.pauseMs = Math.max(told.pauseMs, Math.round(performance.now() - lastMs));
      lastMs = performance.now();
    } catch {
      told.unknown.push(told.writes);
    }
  }
  return told;
}
