import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { titled, whyNoShell } from '@bellwether/testbed';
import { expect, test } from 'vitest';
import { buildProgram } from '../../src/cli/program.ts';
import {
  completeCommand,
  completeCommands,
  INHERITED_FLAGS,
  shellWord,
} from '../../src/common/printed-commands.ts';

const program = buildProgram(() => undefined);

/** The quoted commands in the messages of all packages that a server runs. */
const PRINTED = ['bellwether', 'cluster', 'storage', 'coordination'].flatMap((name) => {
  const root = join(import.meta.dirname, '..', '..', '..', name, 'src');
  return readdirSync(root, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) => readFileSync(join(root, file), 'utf8').split('\n'))
    .filter((line) => !/^\s*(\/\/|\/?\*)/.test(line))
    .flatMap((line) => [
      ...line.replaceAll(/\$\{.*?\}/g, '1').matchAll(/["`]bellwether ([a-z].*?)\\?["`]/g),
    ])
    .map(([, words = '']) => words);
});

function resolve(parent: Command, words: readonly string[]): [Command, readonly string[]] {
  const child = parent.commands.find((one) => one.name() === words[0]);
  return child === undefined ? [parent, words] : resolve(child, words.slice(1));
}

test.each([...new Set(PRINTED)])('"bellwether %s" is complete, and inherits the target', (line) => {
  const words = line.split(' ');
  const [command, rest] = resolve(program, words);
  const flags = command.options.map(({ long }) => long);
  expect(command).not.toBe(program);
  expect(flags).toEqual(expect.arrayContaining(rest.filter((word) => word.startsWith('--'))));
  // These work on files, and their messages say on which.
  if (!flags.includes('--server') || words[0] === 'import') return;
  const inherited = INHERITED_FLAGS[words[0]!] ?? [];
  expect(inherited, 'add the command to INHERITED_FLAGS').toContain('--server');
  expect(flags).toEqual(expect.arrayContaining([...inherited]));
  expect(inherited.includes('--group')).toBe(flags.includes('--group'));
  const given = [...rest, '--'].findIndex((word) => word.startsWith('--'));
  expect(given).toBeGreaterThanOrEqual(
    command.registeredArguments.filter(({ required }) => required).length,
  );
  for (const { mandatory, long } of command.options) if (mandatory) expect(rest).toContain(long);
});

const noShell = whyNoShell();

test.skipIf(noShell !== undefined).each(["it's here", '$HOME "x" `y`', '[::1]:2181', 'a\\b*'])(
  titled('a shell reads %s back', noShell),
  (value) => {
    const line = `bellwether restore ${shellWord(value)}`;
    const target = { '--ca': value, '--tls': true } as const;
    const whole = completeCommand(line, target);
    const words = execFileSync('sh', ['-c', `printf '%s\\n' ${whole}`], { encoding: 'utf8' });
    expect(words.split('\n')).toEqual(['bellwether', 'restore', value, '--tls', '--ca', value, '']);
    const message = completeCommands(`the node's fine: run "${line}" now`, target);
    expect(message).toBe(`the node's fine: run "${whole}" now`);
    expect(completeCommands(message, target)).toBe(message);
  },
);
