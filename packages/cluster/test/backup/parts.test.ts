import { describe, expect, it } from 'vitest';
import { PeerStreams } from '../../src/service/backup/peer-streams.ts';
import { SnapshotTurns } from '../../src/service/backup/snapshot-turns.ts';

async function all(chunks: AsyncIterable<Uint8Array>): Promise<number[]> {
  const firstBytes: number[] = [];
  for await (const chunk of chunks) firstBytes.push(chunk[0]!);
  return firstBytes;
}

describe('streams between peers', () => {
  /** Node 2 serves. `copies` is the number of times that the nth message arrives. */
  function connect(serve: () => AsyncIterable<Uint8Array>, copies: (count: number) => number) {
    let count = 0;
    const sender = (from: number) => (to: number, bytes: Uint8Array) => {
      for (let left = copies(count++); left > 0; left -= 1) {
        setImmediate(() => nodes[to - 1]!.onMessage(from, bytes));
      }
    };
    const nodes: PeerStreams<null>[] = [1, 2].map((id) => new PeerStreams(sender(id), serve));
    return nodes[0]!;
  }

  it('deliver each chunk once, although messages are lost and repeated', async () => {
    async function* serve(): AsyncGenerator<Uint8Array> {
      for (let at = 0; at < 6; at += 1)
        yield await Promise.resolve(new Uint8Array(200_000).fill(at));
    }
    const reader = connect(serve, (count) => (count === 1 ? 0 : 2));
    expect(await all(reader.request(2, null))).toEqual([0, 1, 2, 3, 4, 5]);
  });

  it('give up on a peer that answers but makes no progress', async () => {
    async function* serve(): AsyncGenerator<Uint8Array> {
      yield await new Promise<Uint8Array>(() => undefined);
    }
    await expect(all(connect(serve, () => 1).request(2, null, 2_000))).rejects.toThrow(
      'no progress',
    );
  });

  it('close the source of a reader that stops', async () => {
    let isClosed = false;
    async function* serve(): AsyncGenerator<Uint8Array> {
      try {
        for (;;) yield await Promise.resolve(new Uint8Array(200_000));
      } finally {
        isClosed = true;
      }
    }
    const stream = connect(serve, () => 1).request(2, null);
    await stream.next();
    await stream.return(undefined);
    await expect.poll(() => isClosed).toBe(true);
  });
});

describe("a backup and the log's snapshot", () => {
  it('are never open on the state machine at the same time, and each keeps its state', () => {
    const turns = new SnapshotTurns();
    let open = 0;
    function* snapshot(state: number): Generator<Uint8Array> {
      expect(open++).toBe(0);
      yield Uint8Array.of(state);
      yield Uint8Array.of(state + 1);
      open -= 1;
    }
    const first = (chunks: Iterator<Uint8Array>): unknown => chunks.next().value?.[0];
    const backup = turns.begin('backup', () => snapshot(10));
    expect(first(backup)).toBe(10);
    const log = turns.begin('log', () => snapshot(20));
    expect(first(log)).toBe(20);
    const second = turns.begin('backup', () => snapshot(30));
    expect(first(second)).toBe(30);
    turns.beforeRestore();
    expect(open).toBe(0);
    expect([backup, log, second, backup].map(first)).toEqual([11, 21, 31, undefined]);
  });
});
