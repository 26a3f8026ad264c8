import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { Shard } from '../src/shard.ts';

const main = fileURLToPath(new URL('../dist/main.js', import.meta.url));

it('loses no write to a range that moves while a node stops', { timeout: 60_000 }, async () => {
  const { stdout } = await promisify(execFile)(process.execPath, [main]);
  expect(stdout).toMatch(/^[1-9]\d* keys were written to the range meanwhile, 0 are lost$/m);
});

it('keeps one owner per slot when the steps of a move are repeated or delayed', () => {
  const [source, target] = [new Shard(0), new Shard(9)];
  const key = { slot: 3, key: 'a' };
  source.apply({ type: 'put', ...key, value: 'old' });
  const there = source.apply({ type: 'release', slot: 3, to: 9 }).moved!;
  expect(source.apply({ type: 'put', ...key, value: 'refused' })).toEqual({ moved: there });
  target.apply({ type: 'adopt', ...there });
  expect(target.query(key)).toEqual({ value: 'old' });
  target.apply({ type: 'put', ...key, value: 'new' });
  const back = target.apply({ type: 'release', slot: 3, to: 0 }).moved!;
  source.apply({ type: 'adopt', ...back });
  target.apply({ type: 'adopt', ...there });
  source.apply({ type: 'forget', slot: 3, epoch: there.epoch });
  expect(source.query(key)).toEqual({ value: 'new' });

  const restored = new Shard(9);
  const sink = restored.restore();
  for (const chunk of target.snapshot()) sink.write(chunk);
  sink.end();
  expect(restored.query(key)).toEqual({ moved: back });
});
