import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, jsonCodec, jsonRestore, jsonSnapshot } from '@bellwether/cluster';
import { describe, expect, it } from 'vitest';
import { Catalogue } from '../../src/service/groups/catalogue.ts';
import { site } from './hosts.ts';

/** Written by the first release with groups: five commands, then the resulting snapshot. */
const LINES = readFileSync(join(import.meta.dirname, 'testdata/catalogue-unnumbered.txt'), 'utf8')
  .trim()
  .split('\n');
const COMMANDS = LINES.slice(0, -1);
const SNAPSHOT = LINES.at(-1)!;
const REFUSAL =
  'the catalogue of groups has format 2, but this version of Bellwether reads format 1';

const parsed = (...chunks: Uint8Array[]): unknown => JSON.parse(Buffer.concat(chunks).toString());
const inFormat = (format: number, json: string): object => ({
  format,
  ...(JSON.parse(json) as object),
});

function restored(json: string): Catalogue {
  const catalogue = new Catalogue();
  const sink = catalogue.restore();
  sink.write(Buffer.from(json));
  sink.end();
  return catalogue;
}

describe('the catalogue', { timeout: 60_000 }, () => {
  it('reads unnumbered commands and snapshots', () => {
    const replayed = new Catalogue();
    for (const json of COMMANDS) replayed.apply(replayed.codec.decode(Buffer.from(json)));
    const kafka = { name: 'kafka', id: 2, portOffset: 20, nodes: [2], left: [1], version: 1 };
    for (const catalogue of [replayed, restored(SNAPSHOT)]) {
      expect([catalogue.newest, ...catalogue.groups.values()]).toMatchObject([2, kafka]);
    }
  });

  it('writes the unnumbered form with one more field, which older releases ignore', () => {
    const catalogue = restored(JSON.stringify(inFormat(1, SNAPSHOT)));
    const { codec } = catalogue;
    expect(parsed(...catalogue.snapshot())).toEqual(inFormat(1, SNAPSHOT));
    for (const json of COMMANDS) {
      expect(parsed(codec.encode(codec.decode(Buffer.from(json))))).toEqual(inFormat(1, json));
    }
  });

  it('refuses a snapshot of a newer format', () => {
    expect(() => restored(JSON.stringify(inFormat(2, SNAPSHOT)))).toThrow(REFUSAL);
  });

  it('keeps a host from starting on a log of a newer format', async () => {
    const { directory, peers, start } = await site(1);
    const newer = await Cluster.start({
      id: 1,
      peers: peers.slice(0, 1),
      dataDir: join(directory, '1'),
      clusterId: 'bellwether-host',
      stateMachine: {
        codec: jsonCodec<object>(),
        apply: () => undefined,
        snapshot: () => jsonSnapshot({}),
        restore: () => jsonRestore(() => {}),
      },
    });
    await newer.propose(inFormat(2, COMMANDS[0]!));
    await newer.stop();
    const refusal = { code: 'newerFormat', message: `${REFUSAL}: upgrade this node` };
    await expect(start(1)).rejects.toMatchObject(refusal);
  });
});
