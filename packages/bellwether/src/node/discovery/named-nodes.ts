import { isServiceName, lookUpAddresses, lookUpNames, lookUpService } from '@bellwether/basics';

/** A node as DNS has it. */
export interface NamedNode {
  /** As people call it. */
  readonly id: number;
  readonly host: string;
  /** For clients. */
  readonly port: number;
}

/**
 * The nodes that a name stands for, in order of their ids: the targets of its SRV records, or the owners of its
 * addresses. They are known by name, so that their addresses may change.
 *
 * @param port for clients, where no SRV record says it
 * @throws Error that says what is wrong with the records
 */
export async function namedNodes(name: string, port: number): Promise<readonly NamedNode[]> {
  const servers = isServiceName(name)
    ? await lookUpService(name)
    : (await ownersOf(name)).map((host) => ({ host, port }));
  const nodes = new Map<number, NamedNode>();
  for (const server of servers) {
    const { host } = server;
    const id = numberInName(host);
    if (id === undefined) {
      throw new Error(`${name} names ${host}, which has no id: name nodes like db1 or zk-0`);
    }
    const twin = nodes.get(id);
    if (twin !== undefined) {
      throw new Error(`${name} has node ${id} twice: as ${twin.host} and as ${host}`);
    }
    nodes.set(id, { id, host, port: server.port });
  }
  return [...nodes.values()].sort((a, b) => a.id - b.id);
}

async function ownersOf(name: string): Promise<readonly string[]> {
  const addresses = await lookUpAddresses(name);
  const owners = addresses.map(async (address) => {
    const all = (await lookUpNames(address)).map((one) => one.toLowerCase()).sort();
    // A pod has a name below each of its services.
    const owner = all.find((one) => one.includes(`.${name.toLowerCase()}`)) ?? all[0];
    if (owner !== undefined) return owner;
    throw new Error(`${address} of ${name} has no reverse record: add one, or use SRV records`);
  });
  return [...new Set(await Promise.all(owners))];
}

/** The number at the end of a name's first label: 2 for `db2.example` and for `zk-2`. */
export function numberInName(host: string): number | undefined {
  const digits = /^[^.]*[^.\d](\d{1,9})(?:\.|$)/.exec(host)?.[1];
  return digits === undefined ? undefined : Number(digits);
}
