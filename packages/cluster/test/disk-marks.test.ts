import { MemoryFileSystem, replaceSmallFile } from '@bellwether/storage';
import { describe, expect, it, vi } from 'vitest';
import type { LocalNode } from '../src/consensus/driver/local-node.ts';
import { DiskFiles } from '../src/shared/history/disk-files.ts';
import { outdatedBy } from '../src/shared/history/disk-marks.ts';
import { decodeHistoryPayload } from '../src/consensus/history/history-message.ts';
import { firstDifference, lineageOfSnapshot, type Stretch } from '../src/shared/history/lineage.ts';
import { PeerDisks } from '../src/consensus/history/peer-disks.ts';

const OWN = { id: 'a', generation: 1, starts: 5, runs: [55, 44] };
const MARK = { id: 'a', generation: 1, starts: 4, run: 44, index: 10 };

describe('a disk', () => {
  it.each([
    ['its previous run', MARK, undefined],
    ['a run that it no longer lists', { ...MARK, starts: 1, run: 11 }, undefined],
    ['its predecessor', { ...MARK, id: 'b', generation: 0, index: 99 }, undefined],
    ['its successor', { id: 'b', generation: 2 }, 'replaced'],
    ['another repair of its predecessor', { id: 'b', generation: 1 }, 'replaced'],
    ['a later start', { ...MARK, starts: 6 }, 'rolledBack'],
    ['the same start of a copy', { ...MARK, run: 43 }, 'rolledBack'],
    ['a later entry', { ...MARK, index: 11 }, 'rolledBack'],
  ])('is judged by %s', (_, known, verdict) => {
    expect(outdatedBy(known, OWN, 10)).toBe(verdict);
  });

  it('is judged by its journal, unless it has begun another since', () => {
    const known = { ...MARK, records: 8 };
    expect(outdatedBy(known, { ...OWN, journalSince: 4 }, 10, 8)).toBeUndefined();
    expect(outdatedBy(known, { ...OWN, journalSince: 4 }, 10, 7)).toBe('rolledBack');
    expect(outdatedBy(known, { ...OWN, journalSince: 5 }, 10, 7)).toBeUndefined();
  });

  it('is judged by its log if it has lost its first identity', () => {
    const own = { id: 'new', generation: 0, starts: 1, runs: [1] };
    expect(outdatedBy({ ...MARK, generation: 0 }, own, 10)).toBeUndefined();
    expect(outdatedBy({ ...MARK, generation: 0 }, own, 9)).toBe('rolledBack');
  });
});

describe('the files of version 1', () => {
  const FIXTURES = {
    disk: '{"version":1,"id":"a","generation":1,"starts":5,"runs":[55,44]}\n068129be\n',
    'peer-disks':
      '{"version":1,"history":"h","marks":[[2,{"id":"a","generation":1,"starts":4,"run":44,"index":10}]]}\nd2808cfe\n',
  };
  function filesWith(change: (text: string) => string): DiskFiles {
    const fileSystem = new MemoryFileSystem(queueMicrotask);
    for (const [name, text] of Object.entries(FIXTURES)) {
      replaceSmallFile(fileSystem, '/data', name, change(text));
    }
    return new DiskFiles(fileSystem, '/data');
  }

  it('are read, also with other line ends and the rest of a longer file', () => {
    const files = filesWith((text) => `${text.replaceAll('\n', '\r\n')}rest`);
    expect(files.readOwn()).toEqual(OWN);
    expect(files.readPeers()).toEqual({ history: 'h', marks: [[2, MARK]] });
  });

  it('count as missing if they are damaged', () => {
    const files = filesWith((text) => text.replace('44', '45'));
    expect([files.readOwn(), files.readPeers().marks]).toEqual([undefined, []]);
  });

  it('keep the first marks of very many peers', async () => {
    const files = filesWith((text) => text);
    const marks = Array.from({ length: 1000 }, (_, at) => [at + 1, MARK] as const);
    await new Promise((done) => files.writePeers({ history: 'h', marks }, done));
    expect(files.readPeers().marks.slice(0, 20)).toEqual(marks.slice(0, 20));
  });
});

it("a peer's disk is confirmed only once a write of it succeeds", async () => {
  const fileSystem = new MemoryFileSystem(queueMicrotask);
  const files = new DiskFiles(fileSystem, '/data');
  const sent: unknown[] = [];
  const send = ({ bytes }: { bytes: Uint8Array }) => sent.push(decodeHistoryPayload(bytes));
  const core = { membership: { voters: [1, 2], votersOutgoing: [], learners: [] } };
  const peers = new PeerDisks({ id: 1, core, transport: { send } } as unknown as LocalNode, files);
  const file = fileSystem.open('/data/peer-disks', 'create');
  const full = Object.assign(new Error('no space'), { code: 'ENOSPC' });
  vi.spyOn(file, 'writeThrough').mockImplementationOnce((_bytes, _at, onDone) => onDone(full));
  vi.spyOn(fileSystem, 'open').mockReturnValueOnce(file);

  peers.onNotice(2, {
    kind: 'disk',
    history: 'h',
    mark: MARK,
    isReplacement: true,
    isProgress: false,
  });
  expect(sent).toEqual([]);
  peers.retry();
  await expect.poll(() => sent).toEqual([{ kind: 'diskStored', id: 'a' }]);
  expect(files.readPeers().marks).toEqual([[2, MARK]]);
});

describe('a lineage', () => {
  const of = (last: number, ...stretches: Stretch[]) => ({ stretches, last });
  const own = of(200, [1, 1, 3, 77], [17, 100, 101, 88]);

  it.each([
    ['a prefix', of(100, [1, 1, 3, 77], [17, 100]), undefined],
    ['a continuation', of(900, [17, 100, 101, 88], [33, 201]), undefined],
    ['one that begins later', of(900, [33, 500]), undefined],
    ['one that begins within a term', of(900, [17, 150, 0]), undefined],
    ['a term that ended earlier', of(900, [17, 100, 101, 88], [33, 200]), 200],
    ['a term that went on', of(120, [1, 1, 3, 77]), 100],
    ['another leader of the same term', of(900, [1, 1, 3, 77], [17, 100, 101, 99]), 101],
    [
      'its uncommitted entries',
      { ...of(99, [1, 1, 3, 77]), tail: [[17, 100, 101, 99]] as const },
      101,
    ],
    [
      'uncommitted entries of another term',
      { ...of(99, [1, 1, 3, 77]), tail: [[2, 100]] as const },
      undefined,
    ],
  ])('is compared with %s', (_, other, index) => {
    expect([firstDifference(own, other), firstDifference(other, own)]).toEqual([index, index]);
  });

  it('of version 1 counts only in the snapshot for which it was written', () => {
    const context = Buffer.from('{"lineage":{"version":1,"stretches":[[1,1,3,77]],"last":50}}');
    const membership = { voters: [1], votersOutgoing: [], learners: [], context };
    expect(lineageOfSnapshot({ index: 50, term: 1, membership })).toEqual(of(50, [1, 1, 3, 77]));
    expect(lineageOfSnapshot({ index: 60, term: 2, membership })).toEqual(of(60, [2, 60, 0]));
  });
});
