import { Resolver } from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { lookUpAddresses } from '@bellwether/basics';
import { isLocalhost, remoteAmong } from '../../shared/transport/interfaces.ts';

/** Short, because a machine that relies on its hosts file may have no DNS server. */
const RESOLVER_OPTIONS = { timeout: 500, tries: 2 };

/**
 * Resolves a name that stands for all nodes. If this machine takes it for its own name, as in a
 * container whose host name is that of its service, DNS is asked directly.
 *
 * @throws the error of the lookup; an Error without a `code` if the two answers conflict
 */
export async function lookUpSharedName(name: string): Promise<readonly string[]> {
  const found = await lookUpAddresses(name);
  if (!(await isAnsweredLocally(name)) || (await remoteAmong(found)).length > 0) return found;
  const inDns = await askDns(name);
  if (inDns.length === 0) return found;
  if ((await remoteAmong(inDns)).length < inDns.length) return inDns;
  // The entry may be meant to keep this machine away from those nodes.
  throw new Error(
    `${name} is ${inDns.join(', ')} in DNS, but /etc/hosts or the host name makes it ` +
      `${found.join(', ')}. Remove that entry, or use another name for discovery`,
  );
}

/** True if the hosts file or nss-myhostname answers for the name. */
export async function isAnsweredLocally(name: string): Promise<boolean> {
  if (isLocalhost(name) || process.env['BELLWETHER_DNS']) return false;
  const names = [hostname().toLowerCase(), ...(await linesOf('/etc/hosts')).flat()];
  return names.includes(name.toLowerCase());
}

/** Node.js's resolver bypasses the hosts file, but also the search domains. */
async function askDns(name: string): Promise<readonly string[]> {
  const lines = await linesOf('/etc/resolv.conf');
  const [, ...domains] = lines.findLast(([key]) => key === 'search' || key === 'domain') ?? [];
  const longer = domains.map((domain) => `${name}.${domain}`);
  const resolver = new Resolver(RESOLVER_OPTIONS);
  const queries = (name.includes('.') ? [name, ...longer] : [...longer, name])
    .flatMap((one) => [resolver.resolve4(one), resolver.resolve6(one)])
    .map((query) => query.catch((): string[] => []));
  return [...new Set((await Promise.all(queries)).find((answer) => answer.length > 0))];
}

/** The words of each line, without comments. */
async function linesOf(path: string): Promise<readonly (readonly string[])[]> {
  const text = await readFile(path, 'utf8').catch(() => '');
  return text.split('\n').map((line) => line.replace(/#.*/, '').trim().toLowerCase().split(/\s+/));
}
