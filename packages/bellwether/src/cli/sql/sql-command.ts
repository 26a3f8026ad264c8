import { type Command, Option } from 'commander';
import { withApp } from '../app/app-options.ts';
import { timeoutArgument } from '../arguments.ts';
import { tlsOptions } from '../server-option.ts';
import type { SqlOptions } from './sql.ts';

export const SHELL_HELP = `End each statement with a semicolon. The statements between BEGIN and COMMIT are sent together,
at the COMMIT, and run atomically.
  .tables           list the tables and views
  .schema [TABLE]   show the CREATE statements
  .databases        list the application's databases
  .help             show this text
  .exit             leave; Ctrl-D does the same`;

const SQL_HELP = `
Without SQL, it reads a script from standard input, or starts a shell on a terminal. A script stops
at its first error. Put " -- " before SQL that begins with a comment.

The output of sqlite3's .dump loads atomically, at any size. While a dump of over 4 MiB loads, the
database answers queries, and writes wait.

${SHELL_HELP}

Exit codes: 0 success, 1 a statement or the connection failed, 2 invalid arguments.`;

export function addSql(program: Command, onExitCode: (code: number) => void): void {
  const command = program
    .command('sql')
    .description("run SQL on an application's database")
    .argument('[SQL]', 'statements, or a command such as .tables')
    .option('--database <name>', 'the database, if the application has several')
    .option('--file <file>', 'read the script or dump from this file')
    .option('--as-dump', 'load the script as a large dump is loaded', false)
    .option('--restore-table <table>', "put this table's rows back from the SQLite file in --file")
    .addOption(
      new Option('--only <rows>', 'restore only these rows').choices(['changed', 'deleted']),
    )
    .option('--columns <names>', 'restore only these columns of changed rows, separated by commas')
    .option('--skip-triggers', "restore without running the table's triggers")
    .option(
      '--statement-timeout <ms>',
      "how long a statement may run (default: the database's statementTimeoutMs)",
      timeoutArgument,
    )
    .option('--json', 'print one line of JSON for each statement', false)
    .option('--timeout <ms>', 'how long to wait for each statement', timeoutArgument, 60_000);
  withApp(command);
  for (const option of tlsOptions()) if (option.long !== '--tls') command.addOption(option);
  command
    .addHelpText('after', SQL_HELP)
    .action(async (sql: string | undefined, options: SqlOptions) => {
      const { runSql } = await import('./sql.ts');
      onExitCode(await runSql(sql, options));
    });
}
