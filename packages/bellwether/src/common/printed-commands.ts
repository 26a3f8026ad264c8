/*
 * A message names a command in quotes, without the flags that select a cluster. They are added where
 * the message is shown, so the command also works if the engine or another node has worded it.
 */

/** Values by flag, such as `--server`; `true` for a flag without a value. */
export type CommandTarget = Readonly<Record<string, string | true>>;

const CLIENT = ['--server', '--config', '--tls', '--ca', '--cert', '--key'];
const ADMIN_TLS = [...CLIENT, '--admin-ca', '--admin-cert', '--admin-key'];
const ADMIN = [...ADMIN_TLS, '--admin'];

/** The commands that messages name, with the flags that each inherits. Passwords are never printed. */
export const INHERITED_FLAGS: Readonly<Record<string, readonly string[]>> = {
  health: [...CLIENT, '--group'],
  members: CLIENT,
  transfer: ADMIN_TLS,
  groups: ADMIN,
  backup: [...ADMIN, '--group'],
  restore: [...ADMIN, '--group'],
};

const QUOTED_COMMAND = /(["`])(bellwether [a-z](?:'[^']*'|\\'|[^'"`\n\\])*)\1/g;

let ofProcess: CommandTarget = {};

/** Sets the cluster that this process is about: that of its command line, or its own as a server. */
export function setCommandTarget(target: CommandTarget): void {
  ofProcess = target;
}

/** The configuration file of the server in this process. */
export const ownConfigFile = (): string | undefined => ofProcess['--config']?.toString();

/** Quotes an argument for a POSIX shell, if necessary. */
export const shellWord = (text: string): string =>
  /^[\w./@%+=:,-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;

/** Adds the target's flags to a command line, unless it selects a cluster or a directory itself. */
export function completeCommand(line: string, more: CommandTarget = {}): string {
  const words = line.split(' ');
  if (words.some((word) => ['--server', '--config', '--from'].includes(word))) return line;
  const target = { ...ofProcess, ...more };
  const flags = (INHERITED_FLAGS[words[1] ?? ''] ?? []).flatMap((flag) => {
    const value = target[flag];
    if (value === undefined || words.includes(flag)) return [];
    return value === true ? [flag] : [flag, shellWord(value)];
  });
  return [line, ...flags].join(' ');
}

/** Completes each command that a message has in quotes. */
export const completeCommands = (message: string, more?: CommandTarget): string =>
  message.replaceAll(QUOTED_COMMAND, (_, quote: string, line: string) => {
    return quote + completeCommand(line, more) + quote;
  });
