import { type Command, InvalidArgumentError } from 'commander';
import { isHost } from '../../common/addresses.ts';
import { wholeArgument } from '../arguments.ts';
import type { CertificatesOptions } from './certificates.ts';

const DAYS_DEFAULT = 825;
const DAYS_MAX = 36_500;

const CERTIFICATES_HELP = `
Creates a certificate authority in DIR (ca.pem and its signing key, ca-key.pem), or reuses the one
that is there. Each node and client gets one file with its key and certificate. To renew them, run
the same command again and replace the files; servers reload them automatically.

HOST is the name under which the others reach the node, as in the list of members. Add each name and
address that clients use: --node db1.example.com,10.0.0.1,localhost`;

/** bellwether certificates: for users without a certificate authority. */
export function addCertificates(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('certificates')
    .description('create a certificate authority, and certificates for nodes and clients')
    .requiredOption('--out <dir>', 'output directory')
    .option(
      '--node <host,alias...>',
      "a node's host name, and its other names and addresses",
      nodes,
    )
    .option('--client <name...>', 'a client; its ACLs then name x509:CN=<name>', clients)
    .option('--days <n>', 'validity period in days', daysArgument, DAYS_DEFAULT)
    .option('--json', 'print JSON', false)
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
  // The name becomes part of a file name and of an ACL id.
  if (/^[\w@][\w.@-]{0,63}$/.test(text)) return [...before, text];
  throw new InvalidArgumentError('Use up to 64 letters, digits and . _ @ -');
}
