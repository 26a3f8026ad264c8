import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { ClusterErrorCode, ClusterOptions } from '@bellwether/cluster';
import { Cluster, ClusterError, DEFAULT_RETENTION, isClusterError } from '@bellwether/cluster';
import { describe, expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../support.ts';
import { Accounts, deposit, type Command, type Query } from './accounts.ts';

type Options = ClusterOptions<Command, number, Query, number>;

/** Options of a node that has no peers. */
function optionsWith(given: Partial<Options> = {}): Options {
  const peers = [{ id: 1, host: '127.0.0.1', port: 0 }];
  return { id: 1, peers, dataDir: temporaryDirectory(), stateMachine: new Accounts(), ...given };
}

/** Untyped options, as a JavaScript program might pass them. */
function loose(given: object): Options {
  return optionsWith(given);
}

/** Returns the startup error. Stops the node if it starts after all. */
async function failureOf(options: Options): Promise<ClusterError> {
  try {
    await (await Cluster.start(options)).stop();
  } catch (error) {
    if (isClusterError(error)) return error;
    throw new Error('the error is not typed', { cause: error });
  }
  throw new Error('it started');
}

describe('a node that cannot start rejects with a ClusterError', () => {
  it('when its port is taken', async () => {
    const busy = createServer();
    onTestFinished(() => void busy.close());
    await new Promise<void>((resolve) => busy.listen(0, '127.0.0.1', resolve));
    const { port } = busy.address() as AddressInfo;
    const peers = [{ id: 1, host: '127.0.0.1', port }];
    const error = await failureOf(optionsWith({ peers }));
    expect(error).toBeInstanceOf(ClusterError);
    expect(error).toMatchObject({ code: 'LISTEN_FAILED', cause: { code: 'EADDRINUSE' } });
  });

  it('when the system refuses its directory', async () => {
    const file = join(temporaryDirectory(), 'file');
    writeFileSync(file, '');
    for (const [dataDir, code] of [
      [file, 'EEXIST'],
      [join(file, 'below'), 'ENOTDIR'],
    ] as const) {
      const error = await failureOf(optionsWith({ dataDir }));
      expect(error).toMatchObject({ code: 'DATA_DIR_FAILED', cause: { code } });
      expect(error.message).toContain(`the data directory ${dataDir} can't be used`);
    }
  });

  it('when the data is in use, another node’s, or damaged', async () => {
    const dataDir = temporaryDirectory();
    const first = await Cluster.start(optionsWith({ dataDir }));
    await first.propose(deposit('a'));
    const codeOf = async (given: Partial<Options>): Promise<ClusterErrorCode> =>
      (await failureOf(optionsWith({ dataDir, ...given }))).code;
    expect(await codeOf({})).toBe('locked');
    await first.stop();
    expect(await codeOf({ clusterId: 'other' })).toBe('wrongCluster');
    const peers = [{ id: 2, host: '127.0.0.1', port: 0 }];
    expect(await codeOf({ id: 2, peers })).toBe('wrongNode');
    const file = join(
      dataDir,
      readdirSync(dataDir).find((name) => name.endsWith('.seg'))!,
    );
    writeFileSync(file, readFileSync(file).fill(7, 40, 200));
    const damaged = await failureOf(optionsWith({ dataDir }));
    expect(damaged).toMatchObject({ code: 'corruptSegment', cause: { file, offset: 0 } });
  });

  const peer = { id: 1, host: '127.0.0.1', port: 0 };

  it.each<[object, string]>([
    [{ dataDirectory: 'x' }, 'unknown option "dataDirectory"'],
    [{ start: 'join' }, 'start is "join": did you mean "joins"?'],
    [{ id: '1' }, 'id: must be a number, but is a string'],
    [{ id: 2 }, 'id: node 2 is not among the peers'],
    [{ peers: undefined }, 'peers: must be an array of all members'],
    [{ peers: [{ ...peer, address: 'a' }] }, 'peers: unknown option "address"'],
    [{ peers: [{ id: 1, port: 0 }] }, 'peers: the host of node 1 is missing'],
    [{ peers: [peer, peer] }, 'peers: node 1 occurs twice'],
    [{ peers: [{ ...peer, port: 99_999 }] }, 'port 99999 of node 1 is not between 0 and 65535'],
    [{ dataDir: undefined }, 'dataDir: must be a path'],
    [{ stateMachine: Accounts }, 'create an instance with `new`'],
    [{ stateMachine: {} }, 'stateMachine: apply() is missing; stateMachine: snapshot() is missing'],
    [{ clusterId: 'x'.repeat(256) }, 'clusterId: must be a string of 1 to 255 bytes'],
    [{ limits: { readMax: 5 } }, 'limits: unknown option "readMax": did you mean "readsMax"?'],
    [{ timing: { tick: 5 } }, 'timing: unknown option "tick": did you mean "tickMs"?'],
    [{ timing: { tickMs: Infinity } }, 'timing.tickMs: Infinity is above 60000'],
    [{ retention: { segmentBytes: 5 } }, 'retention.segmentBytes: 5 is not between 8192 and'],
    [{ retention: { entriesKept: -1 }, dataDir: '' }, 'dataDir: must be a path; retention.entr'],
    [
      { tls: 'yes' },
      'tls: options must be an object with material, call, accept, checkNames, ciphers',
    ],
    [{ tls: { material: {}, accept: 'tsl' } }, 'tls: accept is "tsl": expected one of tls'],
    [
      { tls: { material: { ca: [] } } },
      'tls.material.key: it is undefined, not the text of a private key',
    ],
    [
      { tls: { material: { key: 'x', cert: 'y', ca: 'z' } } },
      'tls.material.key: it is not a private key in PEM format; tls.material.cert: it is not a certificate in PEM format; tls.material.ca: it is a string, not an array',
    ],
  ])('when it is given %j', async (given, sentence) => {
    const error = await failureOf(loose(given));
    expect(error.code).toBe('BAD_OPTIONS');
    expect(error.message).toContain(sentence);
  });

  it('when it is given nothing', async () => {
    expect((await failureOf(undefined as never)).code).toBe('BAD_OPTIONS');
  });
});

it('one retention option can be set alone, and durations may be infinite', async () => {
  const retention = { entriesKept: 0 };
  const timing = { silenceMsMin: Infinity };
  const options = optionsWith({ retention, timing, removeDeadAfterMs: Infinity });
  const cluster = await Cluster.start(options);
  onTestFinished(() => cluster.stop());
  expect(await cluster.propose(deposit('a'), { timeoutMs: Infinity })).toBe(1);
  const controller = new AbortController();
  let runs = 0;
  // With an infinite hold, leadership does not expire by the clock.
  await cluster.lead(
    async (term) => {
      runs += 1;
      expect(term.isHeld).toBe(true);
      await term.propose(deposit('a'));
      controller.abort();
    },
    { signal: controller.signal },
  );
  expect(runs).toBe(1);
  expect(DEFAULT_RETENTION.entriesKept).toBeGreaterThan(0);
});

describe('a call of a running node', () => {
  it('rejects unknown options, and has no effect', async () => {
    const cluster = await Cluster.start(optionsWith());
    onTestFinished(() => cluster.stop());
    const command = deposit('a');
    const calls: Record<string, (options: object) => Promise<unknown>> = {
      propose: (options) => cluster.propose(command, options),
      read: (options) => cluster.read({ account: 'a' }, options),
      readBarrier: (options) => cluster.readBarrier(options),
      untilRoom: (options) => cluster.untilRoom(options),
      lead: (options) => cluster.lead(() => undefined, options),
      transferLeadership: (options) => cluster.transferLeadership(1, options),
      addNode: (options) => cluster.addNode({ id: 2, host: '127.0.0.1', port: 1 }, options),
      removeNode: (options) => cluster.removeNode(2, options),
    };
    for (const call of Object.values(calls)) {
      for (const options of [{ sigal: 1 }, { signal: new AbortController() }, 5 as never]) {
        await expect(call(options)).rejects.toMatchObject({ code: 'BAD_OPTIONS' });
      }
    }
    const strong = { consistency: 'strong' as 'stale' };
    await expect(cluster.read({ account: 'a' }, strong)).rejects.toThrow(
      '"strong": expected one of',
    );
    await expect(cluster.removeNode('2' as never)).rejects.toMatchObject({ code: 'BAD_OPTIONS' });
    await expect(cluster.addNode({ id: 2, port: 5 } as never)).rejects.toThrow('must look like');
    expect(await cluster.read({ account: 'a' })).toBe(0);
  });
});
