import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { names as knownNames } from '@bellwether/basics';
import { prepareLookups } from '../lookup-process.ts';
import type { ServerAnswer } from '../server-answer.ts';
import type { MemberList } from './configuration-text.ts';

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

/** Empty if the lookup fails or is slow. */
export async function addressesOf(name: string): Promise<readonly string[]> {
  await prepareLookups([name]);
  const found = knownNames.find(name).catch(() => []);
  return await Promise.race([found, sleep(LOOKUP_MS_MAX, [], { ref: false })]);
}

/** Identifies the servers that report no id, and were asked under another name of a member. */
export async function withIds(
  answers: readonly ServerAnswer[],
  list: MemberList | undefined,
): Promise<readonly ServerAnswer[]> {
  const isNameless = ({ id, state }: ServerAnswer) => id === undefined && state !== 'silent';
  if (list === undefined || !answers.some(isNameless)) return answers;
  const places = list.members.flatMap(({ id, clients }) => (clients ? { id, ...clients } : []));
  const hosts = [...places, ...answers.map(({ server }) => server)].map(({ host }) => host);
  const isSameHost = await sameHostAmong(hosts);
  const isHere = await Promise.all(places.map(({ host }) => addressesOf(host).then(areOwn)));
  return answers.map((answer) => {
    if (!isNameless(answer)) return answer;
    const { host, port } = answer.server;
    const atPort = places.filter((it) => it.port === port);
    const named = atPort.filter((it) => isSameHost(it.host, host));
    const isLocal = host === 'localhost' || host === '::1' || host.startsWith('127.');
    const local = isLocal ? atPort.filter((it) => isHere[places.indexOf(it)]) : [];
    const [match, ...others] = named.length > 0 ? named : local;
    return match === undefined || others.length > 0 ? answer : { ...answer, id: match.id };
  });
}

function areOwn(addresses: readonly string[]): boolean {
  const own = Object.values(networkInterfaces()).flatMap((all) => all ?? []);
  return addresses.some(
    (address) => address.startsWith('127.') || own.some((one) => one.address === address),
  );
}

/** True if the name refers to this machine. */
export async function isThisHost(name: string): Promise<boolean> {
  // The caller has just connected to it, so a slow or failed lookup falls back on that answer.
  return areOwn(await knownNames.find(name).catch(() => []));
}
