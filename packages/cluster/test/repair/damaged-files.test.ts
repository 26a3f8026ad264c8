import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { bank, deposit } from '../embedding/accounts.ts';
import { counter, counterOn, site } from '../groups/hosts.ts';
import { damage, filesIn, fileWith, keptIn } from './files.ts';

const SUM = { sumOf: 'all' } as const;
const SCRUB = { scrub: { intervalMs: 20, bytesPerSecond: 2 ** 30 } };
const POLL = { timeout: 20_000, interval: 20 };

describe('the scrub', () => {
  it('repairs the current segment and the snapshot of a single node, which serves meanwhile', async () => {
    const { startAll, start, directory } = await bank(1, { more: SCRUB });
    const [{ cluster }] = await startAll();
    const dataDir = join(directory, '1');
    await cluster.propose(deposit('marked'));
    for (const [earlier, ending] of ['.seg', '.state'].entries()) {
      const path = fileWith(dataDir, ending, 'marked')!;
      damage(path, 'marked');
      await expect
        .poll(() => [cluster.status.repairs?.damage, cluster.status.repair], POLL)
        .toEqual([earlier + 1, undefined]);
      expect(keptIn(dataDir)).toContain(basename(path));
    }
    await cluster.stop();
    expect(await (await start(1, { selfRepair: false })).cluster.read(SUM)).toBe(1);
  });

  it('repairs the journal and the snapshot of a named group', async () => {
    const { start, directory } = await site(1, SCRUB);
    const dataDir = join(directory, '1');
    const host = await start(1);
    const group = await host.group('g', counter());
    await group.propose(7654321);
    // Until the journal has that record on the disk only.
    for (let count = 0; count < 40; count += 1) await group.propose(0);
    for (const ending of ['.seg', '.state']) {
      const path = fileWith(join(dataDir, 'groups'), ending, '7654321')!;
      damage(path, '7654321');
      await expect.poll(() => keptIn(dataDir), POLL).toContain(path.slice(dataDir.length + 1));
      await expect
        .poll(
          () => [fileWith(dataDir, ending, '6654321'), !fileWith(dataDir, '.state', '7654321')],
          POLL,
        )
        .toEqual([undefined, false]);
    }
    await host.stop();
    expect(await (await (await start(1)).group('g', counter())).read(undefined)).toBe(7654321);
  });
});

describe("the groups' journal at a start", () => {
  it.each(['snapshot-719.3.tmp', 'log-damaged.move.tmp', 'damaged-move', '.DS_Store'])(
    "is replaced if it is damaged, although a group's folder holds %s",
    async (leftover) => {
      const retention = { segmentBytes: 65_536 };
      const { start, directory } = await site(3, { stateMachineFor: counter, retention });
      const hosts = await Promise.all([start(1), start(2), start(3)]);
      const group = await counterOn(hosts[2], 'g');
      await group.propose(7654321);
      await group.propose(1);
      await hosts[2].stop();
      const folder = join(directory, '3', 'groups');
      damage(fileWith(folder, '.seg', '7654321')!, '7654321');
      mkdirSync(join(folder, '1'), { recursive: true });
      writeFileSync(join(folder, '1', leftover), '');

      expect(await (await counterOn(await start(3), 'g')).read(undefined)).toBe(7654322);
      expect(keptIn(join(directory, '3'))).toContainEqual(expect.stringMatching(/^groups\/log-/));
    },
  );

  it('is reported as missing if a group has a snapshot', async () => {
    const { start, directory } = await site(1, { stateMachineFor: counter, selfRepair: false });
    const host = await start(1);
    const group = await counterOn(host, 'g');
    const folder = join(directory, '1', 'groups');
    while (filesIn(folder, '.state').length === 0) await group.propose(1);
    await host.stop();
    for (const name of filesIn(folder, '.seg')) rmSync(join(folder, name));
    await expect(start(1)).rejects.toThrow(/groups.log-0+1\.seg is missing/);
  });
});

describe('a leader that meets damage on behalf of a follower', () => {
  it.each([
    { ending: '.seg', retention: {} },
    {
      ending: '.state',
      retention: { snapshotAfterBytes: 90_000, entriesKept: 0, segmentBytes: 8192 },
    },
  ])('repairs its $ending file and catches the follower up', async ({ ending, retention }) => {
    const { startAll, start, directory } = await bank(3, { more: { retention } });
    const [, second, away] = await startAll();
    await away!.cluster.stop();
    await second!.cluster.propose(deposit('marked'));
    const large = { ...deposit('a'), note: 'x'.repeat(10_000) };
    for (let count = 0; count < 10; count += 1) await second!.cluster.propose(large);
    // Either of them may lead when the follower is back.
    for (const id of [1, 2, 3].filter((each) => each !== away!.id)) {
      const find = () => fileWith(join(directory, `${id}`), ending, 'marked');
      await expect.poll(find, POLL).toBeDefined();
      damage(find()!, 'marked');
    }
    expect(await (await start(away!.id)).cluster.read(SUM)).toBe(11);
    expect(filesIn(directory, ending)).toContainEqual(expect.stringContaining('damaged/'));
  });
});

it('damaged/ holds the ten newest folders, and whatever an operator has put there', async () => {
  const { start, directory } = await bank(1);
  const folder = join(directory, '1', 'damaged');
  const names = Array.from({ length: 12 }, (_, at) => `202601${10 + at}T000000Z`);
  for (const name of [...names, 'mine']) {
    mkdirSync(join(folder, name), { recursive: true });
    writeFileSync(join(folder, name, 'note.txt'), name);
  }
  await start(1);
  await expect.poll(() => readdirSync(folder).sort(), POLL).toEqual([...names.slice(2), 'mine']);
});
