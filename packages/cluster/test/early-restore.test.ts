import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { LogStore, RealFileSystem } from '@bellwether/storage';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { EarlyRestore } from '../src/service/channel/early-restore.ts';
import { Restorer } from '../src/consensus/driver/restorer.ts';
import { encodePreamble } from '../src/shared/snapshot-preamble.ts';
import type { ToService } from '../src/shared/messages.ts';

const clusterId = 'early';
const CHUNKS = ['restoreBegin', 'first', 'second'];
const WHOLE_RESTORE = [...CHUNKS, 'restoreEnd'];

/** A directory with a snapshot at index 7, and a service that records its calls. */
async function node() {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-early-'));
  const log = LogStore.open({ fileSystem: new RealFileSystem(), directory, clusterId, nodeId: 1 });
  onTestFinished(() => log.close(() => rmSync(directory, { recursive: true })));
  const membership = { voters: [1], votersOutgoing: [], learners: [] };
  const writer = log.beginSnapshot({ index: 7, term: 1, membership });
  for (const chunk of [encodePreamble({ timeMs: 5 }), Buffer.from('first'), Buffer.from('second')])
    writer.write(chunk);
  await new Promise((resolve) => writer.commit(resolve));
  const told: string[] = [];
  const post = (message: ToService): void => {
    told.push(
      message.type === 'restoreChunk' ? Buffer.from(message.chunk).toString() : message.type,
    );
  };
  const onDone = vi.fn<() => void>();
  const repairs = {
    onStateLost: (error: Error) => expect.fail(error.message),
    onStateMissing: (reason: string) => expect.fail(reason),
  };
  const owner = { log, repairs, snapshots: { checkpoints: undefined }, hasPeers: true };
  const restorer = new Restorer(owner, { post, deliver: () => undefined }, onDone);
  return { options: { dataDirectory: directory, clusterId }, told, post, restorer, onDone };
}

describe('a service that reads the snapshot directly', () => {
  it('gets the chunks of the state, and leaves the end to the consensus', async () => {
    const { options, told, post } = await node();
    const early = EarlyRestore.open(options)!;
    expect(early.index).toBe(7);
    expect(await new Promise((resolve) => early.run(post, resolve))).toBe('whole');
    expect(told).toEqual(CHUNKS);
  });

  it('gives up at a damaged chunk', async () => {
    const { options, told, post } = await node();
    const name = readdirSync(options.dataDirectory).find((each) => each.endsWith('.state'))!;
    const path = join(options.dataDirectory, name);
    writeFileSync(path, readFileSync(path, 'latin1').replace('second', 'sekond'), 'latin1');
    expect(await new Promise((resolve) => EarlyRestore.open(options)!.run(post, resolve))).toBe(
      'failed',
    );
    expect(told).toEqual(['restoreBegin', 'first']);
  });

  it('makes no more calls once it is stopped', async () => {
    const { options, told, post } = await node();
    const early = EarlyRestore.open(options)!;
    early.run(post, (outcome) => told.push(outcome));
    await turn();
    early.stop();
    await turn();
    expect(told).toEqual(['restoreBegin']);
  });

  it("does not begin with another cluster's snapshot, or without a directory", async () => {
    const { options } = await node();
    expect(EarlyRestore.open({ ...options, clusterId: 'other' })).toBeUndefined();
    expect(
      EarlyRestore.open({ clusterId, dataDirectory: join(options.dataDirectory, 'none') }),
    ).toBeUndefined();
  });
});

describe('its consensus', () => {
  it.each([
    ['waits for it', '7:begun start', []],
    ['ends the restore when it has all', '7:begun start 7:whole', ['restoreEnd']],
    ['does so too when the service was quicker', '7:begun 7:whole start', ['restoreEnd']],
    ['sends the snapshot when it fails', '7:begun start 7:failed', WHOLE_RESTORE],
    ['does so too when it had failed', '7:begun 7:failed start', WHOLE_RESTORE],
    ['sends a newer one than it reads', '6:begun start 6:whole', WHOLE_RESTORE],
    ['sends a newer one than it has read', '6:begun 6:whole start', WHOLE_RESTORE],
    ['does not count it for a second restore', '7:begun start start 7:whole', WHOLE_RESTORE],
  ])('%s', async (_, steps, expected) => {
    const { restorer, told, onDone } = await node();
    for (const [index, state] of steps.split(' ').map((step) => step.split(':'))) {
      if (state === undefined) restorer.begin();
      else restorer.onEarly({ index: Number(index), state: state as 'begun', tookMs: 30 });
    }
    expect(told).toEqual(expected);
    const tookMs = expected === WHOLE_RESTORE ? undefined : 30;
    expect(onDone.mock.calls).toEqual(expected.length === 0 ? [] : [[7, 5, tookMs]]);
    expect(restorer.isRestoring).toBe(expected.length === 0);
    restorer.abandon();
  });
});
