import { expect, it } from 'vitest';
import { memberListOf, withTlsPort } from '../../src/remote/cluster-check/configuration-text.ts';
import { diskNotes } from '../../src/remote/cluster-check/disk-notes.ts';
import type { NodeView } from '../../src/remote/reports/node-view.ts';

const HOUR_MS = 3600_000;

it('notes an empty start for a day', () => {
  const disk = { id: 'a', generation: 1, repair: { found: 'empty', atMs: 0 } };
  const views = [{ node: 3, history: { disk } }, { node: 2 }] as NodeView[];
  expect(diskNotes(views, HOUR_MS)).toEqual([
    expect.stringMatching(/^node 3 started with an empty data directory 60 min ago: .*mounted$/),
  ]);
  expect(diskNotes(views, 25 * HOUR_MS)).toEqual([]);
});

it('does not lead from a clone to its source', () => {
  const linesOf = (host: string, ids: number[]): string =>
    ids.map((id) => `server.${id}=${host}${id}:2888:2888:participant;0.0.0.0:2181`).join('\n');
  const configuration = `${linesOf('source', [1, 2, 3])}\nversion=0`;
  const present = linesOf('clone', [1, 2]);
  const view = { configuration, present, leaving: '', voters: [1, 2, 3] } as unknown as NodeView;
  const list = memberListOf(view)!;
  for (const { members } of [list, withTlsPort(list, { host: 'clone1', port: 2281 }, 1)]) {
    expect(members.map(({ clients }) => clients?.host)).toEqual(['clone1', 'clone2', undefined]);
  }
  expect(diskNotes([view])).toEqual([expect.stringContaining('moved or cloned')]);
});
