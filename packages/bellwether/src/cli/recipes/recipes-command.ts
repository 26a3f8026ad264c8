import type { Command } from 'commander';
import { withCluster } from '../admin/admin-options.ts';
import { withApp } from '../app/app-options.ts';
import { znodeArgument } from '../arguments.ts';
import type { RecipeOptions } from './pages.ts';

const RIGHTS = 'It shows what your user may read, and needs the admin server of one node.';

const LOCKS_HELP = `
Lists the locks, elections and semaphores of Bellwether's client, Curator and kazoo that are held:
the holders first, then the waiters in order. SINCE is when a holder acquired the lock, or when a
waiter asked for it. ${RIGHTS}
For an application, it needs only the secret or a certificate.`;

const QUEUES_HELP = `
Lists the queues of app.queue(). SUSPECTS are items that are held back after a crash. OLDEST is
when the oldest item that could run began to wait, or ? while the node still searches a long queue.
${RIGHTS}
For an application, it needs only the secret or a certificate.`;

const SERVICES_HELP = `
Lists the instances that Bellwether's client or Curator's service discovery has registered.
A service without ephemeral instances is found beside other services, or directly below /services
or PATH. ${RIGHTS}`;

export function addLocks(program: Command, onExitCode: (code: number) => void): void {
  withApp(
    report(program, 'locks', 'show who holds each lock or leads each election, and who waits'),
  )
    .addHelpText('after', LOCKS_HELP)
    .action(async (path: string, options: RecipeOptions) => {
      const { showLocks } = await import('./locks.ts');
      onExitCode(await showLocks(path, options));
    });
}

export function addQueues(program: Command, onExitCode: (code: number) => void): void {
  withApp(report(program, 'queues', 'show the items and workers of each queue of an application'))
    .addHelpText('after', QUEUES_HELP)
    .action(async (path: string, options: RecipeOptions) => {
      const { showQueues } = await import('./queues.ts');
      onExitCode(await showQueues(path, options));
    });
}

export function addServices(program: Command, onExitCode: (code: number) => void): void {
  report(program, 'services', 'show the registered instances of each service')
    .addHelpText('after', SERVICES_HELP)
    .action(async (path: string, options: RecipeOptions) => {
      const { showServices } = await import('./services.ts');
      onExitCode(await showServices(path, options));
    });
}

function report(program: Command, name: string, description: string): Command {
  const command = program
    .command(name)
    .argument('[PATH]', 'only this znode and those below it', znodeArgument, '/')
    .description(description)
    .option('--group <name>', 'a named group instead of the default one');
  return withCluster(command);
}
