import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, jsonCodec, type StateMachine } from '@bellwether/cluster';
import { describe, expect, it } from 'vitest';
import { append, appendUntilCompacted, cutPower, Ledger, ledgers } from './ledger.ts';
import { POLL, range, stateOf } from './ledger.ts';

describe('a durable state machine that restarts', () => {
  it('applies no stored entry again, and its log is compacted without a snapshot', async () => {
    const { start } = await ledgers(1);
    const first = await start(1);
    const end = await appendUntilCompacted([first], 0);
    await expect(first.cluster.propose(-1)).rejects.toMatchObject({ code: 'COMMAND_REJECTED' });
    await first.cluster.stop();
    expect(first.ledger.counts.snapshots).toBe(0);
    expect(first.ledger.directory).toBeUndefined();

    const { cluster, ledger } = await start(1);
    expect(await cluster.read(undefined, { consistency: 'stale' })).toEqual(range(0, end));
    expect(await cluster.propose(end)).toBe(end + 1);
    expect(ledger.appliedIndexes).toHaveLength(1);
    expect(ledger.counts.restores).toBe(0);
  });

  it('applies each entry exactly once after power cuts', async () => {
    const { start, dataDirOf } = await ledgers(1);
    let end = 0;
    for (const isCompacted of [false, true, false, true]) {
      const node = await start(1);
      expect(await node.cluster.read(undefined)).toEqual(range(0, end));
      if (isCompacted) end = await appendUntilCompacted([node], end);
      await append(node.cluster, end, (end += 7));
      await node.cluster.stop();
      cutPower(dataDirOf(1));
    }
    const { cluster } = await start(1);
    expect(await cluster.read(undefined)).toEqual(range(0, end));
  });

  it('keeps the log until a flush has completed', async () => {
    const { start, dataDirOf } = await ledgers(1);
    const node = await start(1);
    const { cluster, ledger } = node;
    const checkpoints = () => readdirSync(dataDirOf(1)).filter((name) => name.endsWith('.state'));
    let release: (() => void) | undefined;
    ledger.hooks.flush = () => new Promise<void>((resolve) => (release = resolve));
    await append(cluster, 0, 500);
    await expect.poll(() => release, POLL).toBeDefined();
    await append(cluster, 500, 600);
    expect(checkpoints()).toEqual([]);
    expect(cluster.status.raft.firstIndex).toBe(1);
    delete ledger.hooks.flush;
    release?.();
    await expect.poll(checkpoints, POLL).not.toEqual([]);
    await appendUntilCompacted([node], 600);
    expect(cluster.status.raft.firstIndex).toBeGreaterThan(600);
  });

  it('rebuilds damaged files from a log that is complete', async () => {
    const { start, dataDirOf } = await ledgers(1);
    const first = await start(1);
    await append(first.cluster, 0, 5);
    await first.cluster.stop();
    writeFileSync(join(stateOf(dataDirOf(1)), 'current'), 'garbage');
    const { cluster, events } = await start(1);
    expect(await cluster.read(undefined)).toEqual(range(0, 5));
    expect(events.join()).toContain('is damaged (the ledger is not JSON)');
  });

  it('refuses to start alone without its state, or without its log', async () => {
    const { start, dataDirOf } = await ledgers(1);
    const first = await start(1);
    await appendUntilCompacted([first], 0);
    await first.cluster.stop();
    const file = join(stateOf(dataDirOf(1)), 'current');
    const stored = readFileSync(file);
    rmSync(file);
    const refusal = {
      code: 'STATE_DAMAGED',
      message: expect.stringContaining('restore a backup') as unknown,
    };
    await expect(start(1)).rejects.toMatchObject(refusal);

    writeFileSync(file, stored);
    for (const name of readdirSync(dataDirOf(1))) {
      if (name !== 'durable-state') rmSync(join(dataDirOf(1), name), { recursive: true });
    }
    await expect(start(1)).rejects.toMatchObject(refusal);
    expect(readFileSync(file)).toEqual(stored);
  });

  it('is not opened while another node uses the directory', async () => {
    const { start, dataDirOf } = await ledgers(1);
    await start(1);
    const second = new Ledger();
    second.open = () => expect.fail('opened without the lock');
    const peers = [{ id: 1, host: '127.0.0.1', port: 0 }];
    const starting = Cluster.start({ id: 1, peers, dataDir: dataDirOf(1), stateMachine: second });
    await expect(starting).rejects.toMatchObject({ code: 'locked' });
  }, 20_000);

  it('refuses a rollback below the version that a compacted command needed', async () => {
    const { start } = await ledgers(1);
    const versioned = { version: 2, requiredVersion: (value: number) => (value === 0 ? 2 : 1) };
    const first = await start(1, Object.assign(new Ledger(), versioned));
    await first.cluster.propose(0);
    await appendUntilCompacted([first], 1);
    await first.cluster.stop();
    await expect(start(1)).rejects.toThrow('version 2 of the state machine is needed');
  });
});

describe('a change between the two kinds of state machine', () => {
  function inMemory(): StateMachine<number, number, undefined, number[]> {
    let values: number[] = [];
    return {
      codec: jsonCodec(),
      apply: (value) => values.push(value),
      snapshot: () => [Buffer.from(JSON.stringify([0, values]))],
      restore: () => ({
        write: (chunk) => ([, values] = JSON.parse(Buffer.from(chunk).toString()) as [0, number[]]),
        end: () => undefined,
      }),
    };
  }

  it('continues from the snapshot of one in memory, and names the cause on the way back', async () => {
    const { start, dataDirOf } = await ledgers(1);
    const first = await start(1, undefined, { stateMachine: inMemory() });
    let end = await appendUntilCompacted([first], 0);
    await first.cluster.stop();
    expect(existsSync(stateOf(dataDirOf(1)))).toBe(false);

    const second = await start(1);
    end = await appendUntilCompacted([second], end);
    expect(await second.cluster.read(undefined)).toEqual(range(0, end));
    await second.cluster.stop();
    await expect(start(1, undefined, { stateMachine: inMemory() })).rejects.toThrow(
      'a durable state machine wrote this log',
    );
  });

  it('names what a durable state machine lacks', async () => {
    const { start } = await ledgers(1);
    const partial = Object.assign(new Ledger(), { flush: undefined, digest: undefined });
    await expect(start(1, partial, { compareReplicas: 'state' })).rejects.toThrow(
      /flush\(\) is missing.*needs digest\(\)/,
    );
    const unmarked = Object.assign(new Ledger(), { durable: undefined });
    await expect(start(1, unmarked)).rejects.toThrow('add `durable: true`');
    const forgetful = Object.assign(new Ledger(), { open: () => undefined });
    await expect(start(1, forgetful)).rejects.toThrow('must return the stored index or 0');
  });
});
