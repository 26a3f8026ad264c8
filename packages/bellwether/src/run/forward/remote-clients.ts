/*
 * Programs grant rights to loopback, and believe what a proxy there states. So a client on another
 * machine reaches the program from another address of this one.
 */
import { isIPv4, type Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import { plainAddress } from '../../common/addresses.ts';
import { isLoopback } from '../../node/http/origin-rule.ts';
import type { Sources } from '../process/listening.ts';

/** A machine's addresses change, as with DHCP. */
const LISTED_MS = 1_000;

let listed: { readonly sources: Sources; readonly atMs: number } | undefined;
let reached: string | undefined;

/** Loopback on any replica counts as the program's own machine. */
export const isRemote = ({ remoteAddress = '' }: Socket): boolean => !isLoopback(remoteAddress);

/** Notes the address at which a peer has reached this machine, which a sandbox may not list. */
export function noteOwnAddress({ localAddress = '' }: Socket): void {
  if (isSource(localAddress)) reached = plainAddress(localAddress);
}

/** The addresses from which remote clients reach the program. */
export function remoteSources(): Sources {
  const atMs = performance.now();
  if (listed !== undefined && atMs - listed.atMs < LISTED_MS) return listed.sources;
  const all = [...listedAddresses(), reached ?? ''].filter(isSource);
  const sources = { IPv4: all.find((it) => isIPv4(it)), IPv6: all.find((it) => !isIPv4(it)) };
  if (all.length > 0) listed = { sources, atMs };
  return sources;
}

/** A link-local address of IPv6 cannot reach ::1. */
const isSource = (address: string): boolean =>
  address !== '' && !isLoopback(address) && !/^fe[89ab][\da-f]:/i.test(address);

function listedAddresses(): readonly string[] {
  try {
    const all = Object.values(networkInterfaces()).flatMap((some = []) => some);
    return all.sort((a, b) => Number(a.internal) - Number(b.internal)).map((it) => it.address);
  } catch {
    return [];
  }
}
