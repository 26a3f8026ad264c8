import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { lookUpAddresses, names as knownNames } from '@bellwether/basics';

/** An unresponsive name server must not delay the check. */
const LOOKUP_MS_MAX = 300;

/** True if two names refer to the same host, such as localhost and 127.0.0.1. */
type IsSameHost = (a: string, b: string) => boolean;

/** Resolves the names, and returns a function that compares them. */
export async function sameHostAmong(hosts: readonly string[]): Promise<IsSameHost> {
  const names = [...new Set(hosts)];
  const addresses = new Map(
    await Promise.all(names.map(async (name) => [name, await addressesOf(name)] as const)),
  );
  return (a, b) => {
    const ofB = addresses.get(b) ?? [];
    return a === b || (addresses.get(a) ?? []).some((address) => ofB.includes(address));
  };
}

async function addressesOf(name: string): Promise<readonly string[]> {
  const found = lookUpAddresses(name).catch(() => []);
  return await Promise.race([found, sleep(LOOKUP_MS_MAX, [], { ref: false })]);
}

/** True if the name refers to this machine. */
export async function isThisHost(name: string): Promise<boolean> {
  const own = Object.values(networkInterfaces()).flatMap((all) => all ?? []);
  // The caller has just connected to it, so a slow or failed lookup falls back on that answer.
  const addresses = await knownNames.find(name).catch(() => []);
  return addresses.some(
    (address) => address.startsWith('127.') || own.some((one) => one.address === address),
  );
}
