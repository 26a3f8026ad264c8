/* A symbolic link out of the folders fails the first start, or `health`. */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { titled } from '@bellwether/testbed';
import { afterEach, describe, expect, it, onTestFailed } from 'vitest';
import { type Supervisor, Supervisors, WAIT, WHY_NO_RUN } from './supervisors.ts';

const SLOW = { timeout: 120_000 };

let group: Supervisors;

const folderOf = ({ name }: Supervisor): string => join(group.directory, 'files', name, 'data');
const health = () => group.command('health');
const untilHealthy = () => expect.poll(async () => (await health()).code, WAIT).toBe(0);

describe.skipIf(WHY_NO_RUN)(titled('a link out of the folder', WHY_NO_RUN), SLOW, () => {
  afterEach(() => group.destroy());

  async function create(): Promise<string> {
    group = await Supervisors.create({ flags: ['--lease', '3s'] });
    onTestFailed(() => group.all.forEach((it) => console.error(it.logTail)));
    for (const it of group.all) {
      fs.mkdirSync(folderOf(it), { recursive: true });
      it.args.push('--data', folderOf(it));
    }
    const uploads = join(fs.realpathSync(group.directory), 'uploads');
    fs.mkdirSync(uploads);
    fs.chmodSync(uploads, 0o777);
    return uploads;
  }

  it('prevents the first start, unless its target is excluded', async () => {
    const uploads = await create();
    const first = group.all[0]!;
    fs.symlinkSync(uploads, join(folderOf(first), 'uploads'));
    for (const it of group.all) it.start();
    await first.said(new RegExp(`leads to ${uploads}, which is not .*--exclude ${uploads}`));
    await expect.poll(async () => (await health()).output, WAIT).toContain(`leads to ${uploads}`);
    expect(group.all.map((it) => it.output).join()).not.toMatch(/dataAdopting/);
    await Promise.all(group.all.map((it) => it.stop()));
    for (const it of group.all) it.args.push('--exclude', uploads);
    await group.start();
    await untilHealthy();
    const copy = () => fs.readlinkSync(join(folderOf(group.all[1]!), 'uploads'));
    await expect.poll(copy, WAIT).toBe(uploads);
  });

  it('fails health if it appears later, and prevents no failover', async () => {
    const uploads = await create();
    const harmless = { python: process.execPath, log: '/dev/stdout', lock: '/nowhere', own: '.' };
    for (const [name, target] of Object.entries(harmless))
      fs.symlinkSync(target, join(folderOf(group.all[0]!), name));
    await group.start();
    await untilHealthy();
    const { active, standby } = await group.roles();
    const settings = join(uploads, 'settings.json');
    fs.writeFileSync(settings, '{}');
    fs.chmodSync(settings, 0o777);
    fs.symlinkSync('../../../uploads/settings.json', join(folderOf(active), 'settings.json'));
    const problem = `settings.json to ${settings}, which a failover would lose`;
    await expect.poll(async () => (await health()).output, WAIT).toContain(problem);

    await active.kill();
    const successor = (await standby.instance()).replica;
    expect(successor).not.toBe(active.name);
    await group.all.find((it) => it.name === successor)!.said(new RegExp(problem));
    active.start();
    fs.rmSync(join(folderOf((await group.roles()).active), 'settings.json'));
    await untilHealthy();
  });
});
