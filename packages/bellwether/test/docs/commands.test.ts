import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import { format, resolveConfig } from 'prettier';
import { describe, expect, test } from 'vitest';
import { EXAMPLES } from '../../src/cli/examples.ts';
import { buildProgram } from '../../src/cli/program.ts';

const PAGE = fileURLToPath(new URL('../../../../docs/reference/commands.md', import.meta.url));
/** With REWRITE=1, this test generates everything below the mark. */
const MARK = '<!-- one section for each command -->\n';

interface Named {
  readonly name: string;
  readonly command: Command;
}

interface SharedSet {
  readonly title: string;
  readonly heading: string;
  readonly rows: readonly string[];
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

const linkTo = (heading: string, text = heading): string =>
  `[${text}](#${heading.toLowerCase().replaceAll(' ', '-')})`;

const groupOf = ({ command }: Named): string =>
  command.helpGroup() || (command.parent?.helpGroup() ?? '');

/** One table for each group of `bellwether --help`. */
function overview(): string {
  const tables = [...new Set(commands.map(groupOf))].map((group) => {
    const rows = commands
      .filter((each) => groupOf(each) === group)
      .map(({ name, command }) => row(linkTo(name), command.description()));
    return [`${group}\n`, row('command', 'purpose'), row('---', '---'), ...rows].join('\n');
  });
  return tables.join('\n\n');
}

/** One table row for each option, with the text of `--help`. */
function optionRowsOf(command: Command): readonly string[] {
  const help = command.createHelp();
  const options = help.visibleOptions(command).filter(({ long }) => long !== '--help');
  return options.map((option) => row(`\`${option.flags}\``, help.optionDescription(option)));
}

const tableOf = (rows: readonly string[]): string =>
  [row('option', 'description'), row('---', '---'), ...rows].join('\n');

/** Options that the page lists once, as the given command defines them. */
function sharedSet(title: string, commandName: string, flags: readonly string[]): SharedSet {
  const all = optionRowsOf(commands.find(({ name }) => name === commandName)!.command);
  const rows = all.filter((each) => flags.includes(/--[\w-]+/.exec(each)![0]));
  if (rows.length !== flags.length) throw new Error(`${commandName} lacks a ${title} option`);
  return { title, heading: `${title} option${flags.length === 1 ? '' : 's'}`, rows };
}

const SHARED: readonly SharedSet[] = [
  sharedSet('Server', 'get', ['--server']),
  sharedSet('Application', 'sql', ['--discovery', '--name']),
  sharedSet('Login', 'get', ['--auth', '--sasl']),
  sharedSet('TLS', 'get', ['--tls', '--ca', '--cert', '--key']),
  sharedSet('Admin server', 'backup', ['--admin', '--timeout']),
  sharedSet('Admin TLS', 'backup', ['--admin-ca', '--admin-cert', '--admin-key']),
  sharedSet('JSON', 'get', ['--json']),
];

function sharedSection(): string {
  const sets = SHARED.map(({ heading, rows }) => `### ${heading}\n\n${tableOf(rows)}`);
  return ['## Shared options', ...sets].join('\n\n');
}

/**
 * A command links to a shared set only if it has every option of the set with the same text.
 * Otherwise it lists them itself, so a missing or different option changes the page.
 */
function sectionOf({ name, command }: Named): string {
  const all = optionRowsOf(command);
  const sets = SHARED.filter(({ rows }) => rows.every((each) => all.includes(each)));
  const own = all.filter((each) => !sets.some(({ rows }) => rows.includes(each)));
  const links = sets.map(({ title, heading }) => linkTo(heading, title));
  return [
    `## ${name}`,
    sentence(command.description()),
    `\`\`\`sh\n${EXAMPLES[name]}\n\`\`\``,
    ...(own.length === 0 ? [] : [tableOf(own)]),
    ...(links.length === 0 ? [] : [`Shared options: ${links.join(', ')}.`]),
  ].join('\n\n');
}

describe('docs/reference/commands.md', () => {
  test('lists every command with the options that --help shows', async () => {
    const text = readFileSync(PAGE, 'utf8');
    const head = text.slice(0, text.indexOf(MARK) + MARK.length);
    const sections = [overview(), sharedSection(), ...commands.map(sectionOf)].join('\n\n');
    const settings = { ...(await resolveConfig(PAGE)), parser: 'markdown' };
    const written = await format(`${head}\n${sections}\n`, settings);
    if (process.env['REWRITE'] === '1') writeFileSync(PAGE, written);
    else expect(text, 'REWRITE=1 regenerates it').toBe(written);
  });

  test.each(commands.map(({ name }) => name))('%s has an example that parses', async (name) => {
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

  test('a default is shown as the user would type it', () => {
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
