import { type Command, Option } from 'commander';

/** Arguments are visible in the process list, so each login has an environment variable too. */
export function loginOptions(user: 'any' | 'superUser' = 'any'): readonly Option[] {
  const hint = user === 'superUser' ? ', usually as a super user' : '';
  return [
    new Option('--auth <user:password>', `log in with scheme digest${hint}`).env('BELLWETHER_AUTH'),
    new Option('--sasl <user:password>', 'log in with SASL DIGEST-MD5').env('BELLWETHER_SASL'),
  ];
}

export function withLogin(command: Command, user: 'any' | 'superUser' = 'any'): Command {
  for (const option of loginOptions(user)) command.addOption(option);
  return command;
}
