import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ErrorCode } from '@bellwether/protocol';
import { describe, expect, it } from 'vitest';
import { NODE_COMMANDS } from '../../src/node/admin/node-commands.ts';
import { zookeeperCommands } from '../../src/zookeeper/admin/admin-commands.ts';
import { ROOT } from './blocks.ts';

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

/** The string literals of a union type. */
function literalsOf(file: string, type: string): readonly string[] {
  const union = new RegExp(`type ${type} =\\n[\\s\\S]*?;\\n`).exec(read(file))![0];
  return Array.from(union.matchAll(/^ {2}\| '(\w+)'/gm), ([, name]) => name!);
}

describe('docs/reference/errors.md', () => {
  const page = read('docs/reference/errors.md');
  // The page refers to this list for the library's codes.
  const explained = (read('docs/api/library.md').match(/(?<=^- )[A-Z_, ]+(?=: )/gm) ?? []).flatMap(
    (codes) => codes.split(', '),
  );
  const missing = (codes: readonly string[]): readonly string[] =>
    codes.filter((code) => !page.includes(`\`${code}\``) && !explained.includes(code));

  it.each([
    ['packages/cluster/src/shared/errors.ts', 'ClusterErrorCode'],
    ['packages/storage/src/errors.ts', 'StorageErrorCode'],
    ['packages/sqlite/src/errors.ts', 'SqlErrorCode'],
    ['packages/client/src/errors.ts', 'OwnCode'],
  ])('lists every code of %s', (file, type) => {
    const codes = literalsOf(file, type);
    expect(codes).not.toEqual([]);
    expect(missing(codes)).toEqual([]);
  });

  it("lists every ZooKeeper code that the client's errors can have", () => {
    expect(missing(Object.keys(ErrorCode))).toEqual(['ok', 'apiError']);
  });
});

it('docs/reference/admin-api.md has every command that the admin server lists', () => {
  const page = read('docs/reference/admin-api.md');
  const isListed = (name: string): boolean =>
    new RegExp(`\`(?:GET |POST )?${name}[?\`]`).test(page);
  const names = [...NODE_COMMANDS, ...zookeeperCommands(undefined)].map((one) => one.names[0]);
  expect([...names, 'groups'].filter((name) => !isListed(name))).toEqual([]);
});
