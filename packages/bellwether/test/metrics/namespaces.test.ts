import { JuteWriter } from '@bellwether/protocol';
import { expect, it } from 'vitest';
import { Namespaces } from '../../src/zookeeper/metrics/namespaces.ts';

function namespacesOf(paths: readonly string[]): ReadonlyMap<string, number> {
  const namespaces = new Namespaces();
  for (const path of paths) {
    const writer = new JuteWriter();
    writer.writeInt(7);
    writer.writeString(path);
    namespaces.add(writer.copy(), 4, 10, 2);
  }
  return new Map([...namespaces.sizes].map(([name, { sum }]) => [name, sum]));
}

it('bytes are counted by the first path segment', () => {
  const counted = namespacesOf(['/app/a', '/app', '/apps', '/app/b/c', '/bücher/x']);
  expect([...counted]).toEqual([
    ['app', 60],
    ['apps', 20],
    ['bücher', 20],
  ]);
});

it('the root and invalid paths are not counted', () => {
  expect(namespacesOf(['/', '', 'app/a']).size).toBe(0);
});

it('a long name is truncated, and excess namespaces are merged', () => {
  const many = Array.from({ length: 150 }, (_, number) => `/n${number}/x`);
  const counted = namespacesOf([`/${'x'.repeat(5_000)}`, ...many]);
  expect(counted.size).toBe(101);
  expect([...counted.keys()][0]).toHaveLength(100);
  expect(counted.get('(others)')).toBe(51 * 20);
});
