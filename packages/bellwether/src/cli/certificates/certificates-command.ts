import { type Command, InvalidArgumentError } from 'commander';
import { isHost } from '../../common/addresses.ts';
import { wholeArgument } from '../arguments.ts';
import type { CertificatesOptions } from './certificates.ts';

const DAYS_DEFAULT = 825;
const DAYS_MAX = 36_500;

const CERTIFICATES_HELP = `
DIR gets a certificate authority (ca.pem, and ca-key.pem, which signs), or has one already: then it is
used again. Each node and each client gets a file with its key and its certificate. To renew them, run
the same command again and replace the files; servers notice it by themselves.

HOST is the name under which the others reach the node, as in the list of members. Add each name and
address that clients use: --node db1.example.com,10.0.0.1,localhost`;

/** bellwether certificates: for whoever has no certificate authority. */
export function addCertificates(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('certificates')
    .description('make a certificate authority, and certificates for nodes and clients')
    .requiredOption('--out <dir>', 'where the files go')
    .option('--node <host,alias...>', 'a node: its name, and what else it is reached by', nodes)
    .option('--client <name...>', 'a client; its ACLs then name x509:CN=<name>', clients)
    .option('--days <n>', 'how long they are valid', daysArgument, DAYS_DEFAULT)
    .option('--json', 'for programs', false)
    .addHelpText('after', CERTIFICATES_HELP)
    .action(async (options: CertificatesOptions) => {
      const { makeCertificates } = await import('./certificates.ts');
      onExitCode(makeCertificates(options));
    });
}

const daysArgument = (text: string): number => wholeArgument(text, 1, DAYS_MAX);

function nodes(
  text: string,
  before: readonly (readonly string[])[] = [],
): readonly (readonly string[])[] {
  const hosts = text.split(',').map((host) => host.trim());
  for (const host of hosts) {
    if (isHost(host.replace(/^\*\./, ''))) continue;
    throw new InvalidArgumentError(`"${host}" is neither a host name nor an address.`);
  }
  return [...before, hosts];
}

function clients(text: string, before: readonly string[] = []): readonly string[] {
  // It becomes a part of a file's name, and of an id in ACLs.
  if (/^[\w@][\w.@-]{0,63}$/.test(text)) return [...before, text];
  throw new InvalidArgumentError('Take up to 64 letters, digits and . _ @ -');
}
