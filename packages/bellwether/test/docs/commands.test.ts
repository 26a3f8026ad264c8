import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import { format, resolveConfig } from 'prettier';
import { describe, expect, test } from 'vitest';
import { EXAMPLES } from '../../src/cli/examples.ts';
import { buildProgram } from '../../src/cli/program.ts';

const PAGE = fileURLToPath(new URL('../../../../docs/reference/commands.md', import.meta.url));
/** What is below it is written by this test, with REWRITE=1. */
const MARK = '<!-- one section for each command -->\n';

interface Named {
  readonly name: string;
  readonly command: Command;
}

/** Every command that does something, with its full name. */
function commandsOf(parent: Command, prefix = ''): readonly Named[] {
  return parent.commands.flatMap((command) => {
    const name = `${prefix}${command.name()}`;
    return command.commands.length === 0 ? [{ name, command }] : commandsOf(command, `${name} `);
  });
}

const commands = commandsOf(buildProgram(() => undefined));

const sentence = (text: string): string => `${text.slice(0, 1).toUpperCase()}${text.slice(1)}.`;

const row = (...cells: readonly string[]): string =>
  `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;

function overview(): string {
  const rows = commands.map(({ name, command }) =>
    row(`[${name}](#${name.replaceAll(' ', '-')})`, command.description()),
  );
  return [row('command', ''), row('---', '---'), ...rows].join('\n');
}

function sectionOf({ name, command }: Named): string {
  const help = command.createHelp();
  const options = help.visibleOptions(command).filter(({ long }) => long !== '--help');
  const rows = options.map((option) => row(`\`${option.flags}\``, help.optionDescription(option)));
  const table = [row('option', ''), row('---', '---'), ...rows];
  return [
    `## ${name}`,
    sentence(command.description()),
    `\`\`\`sh\n${EXAMPLES[name]}\n\`\`\``,
    ...(options.length === 0 ? [] : [table.join('\n')]),
  ].join('\n\n');
}

describe('docs/reference/commands.md', () => {
  test('has every command with its options as --help tells them', async () => {
    const text = readFileSync(PAGE, 'utf8');
    const head = text.slice(0, text.indexOf(MARK) + MARK.length);
    const sections = [overview(), ...commands.map(sectionOf)].join('\n\n');
    const settings = { ...(await resolveConfig(PAGE)), parser: 'markdown' };
    const written = await format(`${head}\n${sections}\n`, settings);
    if (process.env['REWRITE'] === '1') writeFileSync(PAGE, written);
    else expect(text, 'REWRITE=1 writes it anew').toBe(written);
  });

  test.each(commands.map(({ name }) => name))('%s has an example that is taken', async (name) => {
    const program = buildProgram(() => undefined);
    const { command } = commandsOf(program).find((one) => one.name === name)!;
    let isTaken = false;
    command.action(() => {
      isTaken = true;
    });
    const [, ...args] = (EXAMPLES[name] ?? '').split(' ');
    await program.parseAsync(args, { from: 'user' });
    expect(isTaken).toBe(true);
  });

  test('a default is told in the way one would type it', () => {
    for (const { command } of commands) {
      const help = command.createHelp();
      for (const option of command.options) {
        const shown = / \(default: ([^,)]*)/.exec(help.optionDescription(option))?.[1];
        if (option.defaultValue === undefined || shown === undefined) continue;
        const typed: unknown = option.parseArg?.(shown, undefined) ?? shown;
        expect(typed, `${command.name()} ${option.flags}`).toEqual(option.defaultValue);
      }
    }
  });
});
