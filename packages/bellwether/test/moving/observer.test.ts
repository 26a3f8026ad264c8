import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { ImportedState } from '@bellwether/coordination';
import { OPEN_ACL } from '@bellwether/protocol';
import { LiveReplay, Observer, ZnodeRecord, type Change } from '@bellwether/zookeeper-files';
import { describe, expect, it } from 'vitest';
import { readEnsemble } from '../../src/tools/migrate/import.ts';
import { findSources, type ZookeeperSource } from '../../src/tools/migrate/sources.ts';
import type { Copy } from '../../src/tools/takeover/follower.ts';
import { lastStateOf } from '../../src/tools/takeover/last-state.ts';
import { readAfter } from '../../src/tools/takeover/old-files.ts';
import { meetsEveryQuorum, readOldMembers } from '../../src/tools/takeover/old-members.ts';
import { creation, EPOCH_1, packet, recordsIn, snap } from '../takeover/leader-bytes.ts';

const progress = { begin: () => undefined, add: () => undefined };
const HELLO = packet('leaderInfo', EPOCH_1);
const SYNCED = [packet('newLeader', EPOCH_1), packet('upToDate', -1)];

/** The copy that an observer calls exact after these bytes, and the types of the packets that it sends. */
function observe(
  parts: readonly Buffer[],
  before?: Copy,
  chunkBytes = 1,
): { copy?: Copy; sent: number[] } {
  const seen: ReturnType<typeof observe> = { sent: [] };
  const observer = new Observer({
    serverId: 1,
    copy: before,
    newTree: () => new ImportedState(),
    send: (bytes) => void seen.sent.push(bytes[3]!),
    onUpToDate: (copy) => void (seen.copy = copy),
    onReconfig: () => undefined,
  });
  const bytes = Buffer.concat([HELLO, ...parts]);
  for (let at = 0; at < bytes.length; at += chunkBytes)
    observer.feed(bytes.subarray(at, at + chunkBytes));
  return seen;
}

const newCopy = (): Copy => observe([snap(EPOCH_1), ...SYNCED]).copy!;
const create = (type: 'inform' | 'proposal', count: number, digest?: number): Buffer =>
  packet(type, EPOCH_1 + count, creation(EPOCH_1 + count, `/n${count}`, digest));

describe.each(['3.4.14', '3.5.10', '3.6.4', '3.9.3'])(
  'what a server of %s has written',
  (version) => {
    const sources = findSources([fileURLToPath(new URL(`testdata/${version}`, import.meta.url))]);
    const source = sources[0] as ZookeeperSource;
    const records = source.logs.flatMap(({ path }) => Array.from(recordsIn(readFileSync(path))));
    const zxids = records.map((record) => Number(record.readBigInt64BE(12)));

    it.each([1, 61, 65_536])(
      'gives an observer the state of an import, in chunks of %i bytes',
      async (chunkBytes) => {
        const { path, zxid = 0 } = source.snapshots.at(-1)!;
        const informs = records.map((record, at) => packet('inform', zxids[at]!, record));
        const { copy } = observe(
          [snap(zxid, readFileSync(path)), ...informs, ...SYNCED],
          undefined,
          chunkBytes,
        );
        const last = await lastStateOf({ copy, epoch: 0, earlier: undefined }, [], progress);
        const asked = { progress, damage: 'refuse', sessions: 'keep', nowMs: 0 } as const;
        const { stateDigest, digest, sessions } = (await readEnsemble(sources, asked)).report;
        expect(last?.summary).toMatchObject({ stateDigest, digest, sessions });
      },
    );

    it('is read from any zxid on', () => {
      for (const from of [0, zxids[7]!, source.logs[1]!.zxid! - 1, zxids.at(-1)!]) {
        const read: number[] = [];
        readAfter(source, from, ({ zxid }) => void read.push(zxid));
        expect(read).toEqual(zxids.filter((zxid) => zxid > from));
      }
    });
  },
);

describe('an observer', () => {
  it('keeps its copy after DIFF, and applies only what is committed', () => {
    const copy = newCopy();
    const difference = [
      create('proposal', 1),
      packet('commit', EPOCH_1 + 1),
      create('proposal', 2),
    ];
    expect(observe([packet('diff', 0), ...difference, ...SYNCED], copy).copy).toBe(copy);
    expect([copy.zxid, copy.znodeCount]).toEqual([EPOCH_1 + 1, 4]);
  });

  it('leaves its copy alone while a snapshot is not completed', () => {
    const copy = newCopy();
    expect(observe([snap(EPOCH_1 + 5), create('inform', 6)], copy).copy).toBeUndefined();
    expect(copy.zxid).toBe(EPOCH_1);
  });

  it('answers no ping before it is up to date', () => {
    const ping = packet('ping', 0);
    expect(observe([snap(0), ping, ...SYNCED, ping]).sent).toEqual([18, 3, 5]);
  });

  it.each([
    ['truncated its log to 0x5', [packet('trunc', 5)]],
    ['missing between 0x100000000 and 0x100000002', [packet('diff', 0), create('inform', 2)]],
    ['digest differs', [packet('diff', 0), create('inform', 1, 42)]],
    ['digest differs', [snap(EPOCH_1), create('inform', 1, 42), ...SYNCED]],
    ['not a ZooKeeper quorum packet', [Buffer.from('HTTP/1.1 400 Bad Request')]],
  ])('gives up with "%s"', (text, parts) => {
    expect(() => observe(parts, newCopy())).toThrow(text);
  });

  it("knows an ephemeral's owner after many other sessions", () => {
    const copy = new LiveReplay(new ImportedState(), 0);
    copy.beginEmpty();
    const apply = (sessionId: bigint, change: Change): boolean =>
      copy.apply({ zxid: copy.zxid + 1, sessionId, cxid: 0, timeMs: 1, change, digest: undefined });
    const data = new Uint8Array([1, 2, 3]);
    for (let id = 1n; id < 10_010n; id++) {
      apply(id, { type: 'createSession', timeoutMs: 4_000 });
      apply(id, {
        type: 'create',
        path: `/${id}`,
        data,
        acls: OPEN_ACL,
        kind: 'ephemeral',
        ttlMs: 0,
        parentCversion: undefined,
      });
      if (id > 1n) apply(id, { type: 'closeSession', paths: undefined });
    }
    const znode = new ZnodeRecord();
    copy.tree.read('/1', znode);
    expect([znode.data, copy.sessions.size, copy.znodeCount]).toEqual([data, 1, 4]);
    apply(1n, { type: 'closeSession', paths: undefined });
    expect(copy.znodeCount).toBe(3);
  });
});

describe('the logs that prove every acknowledged write', () => {
  const text =
    'server.0=a:1:2:participant\nserver.1=b:1:2:participant;0.0.0.0:3\nserver.2=c:1:2:participant\nserver.3=d:1:2:observer\n';
  it.each([
    [[0, 2], text, true],
    [[0, 0], text, false],
    [[0, 3], text, false],
    [[0, 2], `${text}group.1=0:1:2`, false],
    [[0, 2], '', false],
    [[0, 2, 3], '', true],
  ])('case %#: of the servers %j', (ids, members, isEnough) => {
    expect(meetsEveryQuorum(ids, readOldMembers(members), 4)).toBe(isEnough);
  });
});
