/*
 * Runs three nodes of a sharded store in one process. In production, each would run on its own
 * machine. A range of slots moves while it is being written, and the node that moves it is stopped
 * halfway.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeRange } from 'example-support';
import { slotOf, Store } from './store.ts';

const [FIRST, MIDDLE, LAST, TO] = [0, 7, 15, 9];

const directory = mkdtempSync(join(tmpdir(), 'sharded-store-'));
const port = await freeRange(3);
const peers = [1, 2, 3].map((id) => ({ id, host: '127.0.0.1', port: port + id - 1 }));
const start = (id: number) =>
  Store.start({ id, peers, dataDir: join(directory, `node-${id}`), requestTimeoutMs: 5_000 });
const [one, two, three] = await Promise.all([start(1), start(2), start(3)]);

await Promise.all(one.shards.map((shard) => shard.readBarrier()));
const leaders = (): string => one.shards.map(({ leadership }) => leadership.leaderId).join(' ');
console.log(`leaders of the 16 shards: ${leaders()}`);

const written: string[] = [];
const moved = new AbortController();
async function write(store: Store, writer: number): Promise<void> {
  for (let count = 0; !moved.signal.aborted; count += 1) {
    const key = `${writer}/${count}`;
    if (slotOf(key) > LAST) continue;
    await store.put(key, `value of ${key}`);
    written.push(key);
  }
}
const writers = [one, two, one, two, one, two].map(write);

console.log(`node 3 moves slots ${FIRST} to ${LAST} to shard ${TO}, and is stopped half-way`);
await three.moveRange(FIRST, MIDDLE, TO);
await Promise.allSettled([three.moveRange(MIDDLE + 1, LAST, TO), three.host.stop()]);
await two.moveRange(FIRST, LAST, TO);
moved.abort();
await Promise.all(writers);
console.log(`leaders of the 16 shards: ${leaders()}`);

const found = await Promise.all(written.map((key) => one.get(key)));
const lost = written.filter((key, at) => found[at] !== `value of ${key}`);
console.log(`${written.length} keys were written to the range meanwhile, ${lost.length} are lost`);
for (const { host } of [one, two]) await host.stop();
rmSync(directory, { recursive: true });
