import { spawnSync } from 'node:child_process';
import { titled } from '@bellwether/testbed';
import { expect, it } from 'vitest';
import { readBlocks } from './blocks.ts';

/** Tokens of holders in the order of their writes; prints how many rows each write has changed. */
const PROGRAM = `
import json, sqlite3, sys
setup, statement = json.load(sys.stdin)
database = sqlite3.connect(':memory:')
database.executescript(setup)
print([database.execute(statement, {'token': token}).rowcount for token in (5, 5, 7, 5, 8)])
`;
const hasSqlite = spawnSync('python3', ['-c', 'import sqlite3']).status === 0;

it.skipIf(!hasSqlite)(
  titled(
    'the SQL of docs/guides/recipes.md refuses a holder that was overtaken',
    hasSqlite ? undefined : 'no python3 with sqlite3',
  ),
  () => {
    const statements = readBlocks().filter(({ language }) => language === 'sql');
    const input = JSON.stringify(statements.map(({ code }) => code));
    const { stdout, stderr } = spawnSync('python3', ['-c', PROGRAM], { input, encoding: 'utf8' });
    expect(stdout.trim(), stderr).toBe('[1, 1, 1, 0, 1]');
  },
);
