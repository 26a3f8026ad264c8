import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { Client } from '@bellwether/client';
import { expect, test } from 'vitest';
import { singleNode } from './single-node.ts';

const DATA = Buffer.alloc(100_000, 'x');

test('a quiet node takes a snapshot, starts from it, and refuses it when it is damaged', async () => {
  const { port, directory, start } = await singleNode();
  const run = async (work: (client: Client) => Promise<void>): Promise<void> => {
    const node = start();
    await node.waitForOutput(/serving=true/);
    const client = await Client.connect(`127.0.0.1:${port}`);
    await work(client);
    await client.close();
    await node.end('SIGKILL');
  };
  const snapshot = () =>
    readdirSync(`${directory}/data`).findLast((name) => name.endsWith('.state'));

  await run(async (client) => {
    await Promise.all(Array.from({ length: 50 }, (_, n) => client.create(`/${n}`, DATA)));
    await expect.poll(snapshot).toBeDefined();
    await client.create('/behind', '');
  });
  await run(async (client) => {
    expect(DATA.equals((await client.getData('/49')).data)).toBe(true);
    expect(await client.exists('/behind')).toMatchObject({ version: 0 });
  });

  const path = `${directory}/data/${snapshot()}`;
  writeFileSync(path, readFileSync(path).fill('y', 3_000_000, 3_000_100));
  const node = start();
  await node.waitForEnd();
  expect(node.output).toMatch(/\.state.*does not match its checksum/);
  expect(node.output).not.toMatch(/serving=true/);
  expect(node.output).not.toMatch(/^ +at /m);
  // 1 when it is found before the node listens.
  expect([1, 70]).toContain(node.exitCode);
});
