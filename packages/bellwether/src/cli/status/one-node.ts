import { names } from '@bellwether/basics';
import { EXIT_USAGE } from '../../common/exit-codes.ts';
import { UserError } from '../../common/user-error.ts';
import { nameOf, type Server } from '../../remote/ask-word.ts';
import { isListedAt, type ListedMember } from '../../remote/cluster-check/configuration-text.ts';
import type { Observation } from '../../remote/cluster-check/observation.ts';
import { addressesOf } from '../../remote/cluster-check/same-host.ts';
import { askServer } from '../../remote/server-answer.ts';

/**
 * Makes sure that a name stands for one node, which may have several addresses.
 *
 * @throws UserError if the user may mean another node than the one that has answered
 */
export async function checkIsOneNode(
  server: Server,
  { answers, list }: Observation,
  timeoutMs: number,
): Promise<void> {
  const answer = answers.find((it) => nameOf(it.server) === nameOf(server));
  if (answer?.failure?.code === 'lookupFailed') return;
  const members = list?.members ?? [];
  const id = answer?.id;
  const listed = members.filter((member) => isListedAt(member, server)).map((it) => it.id);
  const isMember = members.some((member) => member.id === id);
  const ids = [
    ...(id === undefined ? [] : [id]),
    ...(isMember && !listed.includes(id!) ? listed : []),
  ];
  const addresses = await names.find(server.host).catch(() => []);
  if (addresses.length > 1) {
    const found = addresses.map((address) => idsAt({ ...server, address }, members, timeoutMs));
    // An address that several members share is no evidence against the one that has answered.
    for (const some of await Promise.all(found)) if (!some.includes(id!)) ids.push(...some);
  }
  checkAreOne(server, ids);
}

/** @throws UserError */
export function checkAreOne(server: Server, ids: readonly (number | null)[]): void {
  const known = [...new Set(ids)].filter((id) => id !== null).sort((a, b) => a - b);
  if (known.length <= 1) return;
  throw new UserError(
    `${nameOf(server)} may mean node ${known.join(' or ')}: give --server an address of only the ` +
      'node to be stopped, or use --config with its configuration file',
    EXIT_USAGE,
  );
}

/** The node that answers at one address or, if none gives its id, the members listed there. */
async function idsAt(
  server: Server & { readonly address: string },
  members: readonly ListedMember[],
  timeoutMs: number,
): Promise<readonly number[]> {
  const { host, port, tls, address } = server;
  const only = { host, port, address, ...(tls && { tls }) };
  const { id } = await askServer(only, performance.now() + timeoutMs);
  if (id !== undefined) return [id];
  const listed = members.map(async (member) => {
    const { host: listedHost = member.host, port: listedPort = port } = member.clients ?? {};
    const isThere = listedPort === port && (await addressesOf(listedHost)).includes(address);
    return isThere ? [member.id] : [];
  });
  return (await Promise.all(listed)).flat();
}
