import { readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { lockHolder } from '@bellwether/storage';
import { removeInUse } from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
import { bank, deposit } from '../embedding/accounts.ts';
import { counter, counterOn, site } from '../groups/hosts.ts';
import { filesIn } from './files.ts';

const SUM = { sumOf: 'all' } as const;
const POLL = { timeout: 20_000, interval: 20 };

describe('the directory of a running node', () => {
  it('is written back with its groups after it is emptied, removed or renamed', async () => {
    const { start, directory } = await site(3, { stateMachineFor: counter });
    const hosts = await Promise.all([start(1), start(2), start(3)]);
    const group = await counterOn(hosts[0], 'g');
    const [a, b, c] = ['1', '2', '3'].map((id) => join(directory, id)) as [string, string, string];
    let count = 0;
    while (filesIn(join(a, 'groups'), '.state').length === 0) count = await group.propose(1);
    for (const name of readdirSync(a)) removeInUse(join(a, name));
    removeInUse(b);
    renameSync(c, `${c}.moved`);
    while ([a, b, c].some((path) => lockHolder(path) === undefined)) count = await group.propose(1);
    await Promise.all(hosts.map((host) => host.stop()));
    const [again] = await Promise.all([start(2), start(3)]);
    expect(await (await counterOn(again, 'g')).read(undefined)).toBe(count);
    expect(await (await counterOn(await start(1), 'g')).read(undefined)).toBe(count);
    expect(filesIn(directory, 'damaged')).toEqual([]);
  });

  it('is written back by a stop that follows its removal at once', async () => {
    const { start, directory } = await bank(1);
    const { cluster } = await start(1);
    await cluster.propose(deposit('a'));
    removeInUse(join(directory, '1'));
    await cluster.stop();
    expect(await (await start(1)).cluster.read(SUM)).toBe(1);
  });

  it.each(['resumes', 'stops'])("is left alone with another's files; the node %s", async (end) => {
    const [own, other] = [await bank(1), await bank(1)];
    const [path, otherPath] = [join(own.directory, '1'), join(other.directory, '1')];
    await (await other.start(1)).cluster.stop();
    const names = readdirSync(otherPath);
    const events: string[] = [];
    const { cluster } = await own.start(1, { onEvent: (text) => events.push(text) });
    await cluster.propose(deposit('a'));
    renameSync(path, `${path}.moved`);
    renameSync(otherPath, path);
    const blocked = { cause: 'filesLost', phase: 'blocked' };
    await expect.poll(() => cluster.status.repair, POLL).toMatchObject(blocked);
    if (end === 'stops') await cluster.stop();
    expect(readdirSync(path)).toEqual(names);
    expect(events.join().includes('its copy is lost')).toBe(end === 'stops');
    if (end === 'stops') return;
    renameSync(path, otherPath);
    await cluster.propose(deposit('a'));
    await cluster.stop();
    expect(await (await own.start(1)).cluster.read(SUM)).toBe(2);
  });
});
