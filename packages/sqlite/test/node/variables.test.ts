import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findFreePortBlock } from '@bellwether/testbed';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openDatabase } from '../../src/index.ts';

function useVariables(variables: Readonly<Record<string, string>>): string {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-variables-'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(directory, { recursive: true });
  });
  return directory;
}

it('joins the replicas that BELLWETHER_DISCOVERY names', async () => {
  const first = await findFreePortBlock(4);
  const ports = [first, first + 2];
  const directory = useVariables({
    BELLWETHER_DISCOVERY: ports.map((port) => `localhost:${port}`).join(),
    BELLWETHER_SECRET: 'a secret of enough characters',
  });
  const migrations = ['CREATE TABLE orders (item)'];
  const open = (port: number) =>
    openDatabase({ port, dataDir: join(directory, `${port}`), migrations });
  const [one, two] = await Promise.all(ports.map(open));
  onTestFinished(() => Promise.all([one!.close(), two!.close()]).then(() => undefined));
  await one!.run("INSERT INTO orders VALUES ('tea')");
  expect(await two!.all('SELECT item FROM orders')).toEqual([{ item: 'tea' }]);
}, 60_000);

it('refuses a secret without discovery, and a database in memory', async () => {
  await expect(openDatabase({ dataDir: ':memory:' })).rejects.toThrow('must be a directory');
  const dataDir = useVariables({ BELLWETHER_SECRET: 'a secret of enough characters' });
  await expect(openDatabase({ dataDir })).rejects.toThrow('discovery: is empty or missing');
});
