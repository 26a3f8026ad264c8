import type { Command, Help, Option } from 'commander';
import { EXAMPLES } from './examples.ts';

/** Shows choices and defaults as the user would type them. */
const HELP_FORMAT: Partial<Help> = {
  optionDescription({ description, argChoices, envVar, ...option }: Option): string {
    const notes = [
      ...(argChoices === undefined ? [] : [`one of ${argChoices.join(', ')}`]),
      ...defaultNote(option),
      ...(envVar === undefined ? [] : [`env: ${envVar}`]),
    ];
    return notes.length === 0 ? description : `${description} (${notes.join(', ')})`;
  },
};

type Default = Pick<Option, 'defaultValue' | 'defaultValueDescription'>;

/** Omits boolean defaults: a flag is obviously off unless it is given. */
function defaultNote({ defaultValue, defaultValueDescription }: Default): readonly string[] {
  const text: unknown = defaultValueDescription ?? defaultValue;
  return typeof text === 'string' || typeof text === 'number' ? [`default: ${text}`] : [];
}

/** Applies the help format, the example and the usage hint to a command and its subcommands. */
export function finishHelp(command: Command, path: readonly string[] = []): void {
  command
    .configureHelp(HELP_FORMAT)
    .showHelpAfterError(`(see ${['bellwether', ...path].join(' ')} --help)`);
  const example = EXAMPLES[path.join(' ')];
  if (example !== undefined) command.addHelpText('after', `\nExample:\n  ${example}\n`);
  for (const each of command.commands) finishHelp(each, [...path, each.name()]);
}
