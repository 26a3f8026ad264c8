import { BlockList, isIP } from 'node:net';
import { constants } from 'node:os';
import { InvalidArgumentError } from 'commander';
import { isHost, type ListenConfig } from '../../common/addresses.ts';
import { formatDuration, parseDuration } from '../../common/text/duration.ts';
import type { ForwardedPort, PortKind } from '../../run/settings.ts';
import { portArgument } from '../arguments.ts';

const HOST = String.raw`(?:(?:\[(?<ipv6>[^\]]+)\]|(?<host>[^:]+)):)?`;
const MAPPING = new RegExp(
  `^${HOST}(?<port>\\d+):(?<target>\\d+)(?:/(?<kind>http|tcp|proxy))?$`,
  'i',
);
const ADDRESS = new RegExp(`^${HOST}(?<port>\\d+)$`);
const DAY_MS = 86_400_000;

/** `[HOST:]PORT:PROGRAM_PORT[/KIND]`, added to the earlier ones. */
export function mappingArgument(
  text: string,
  earlier: readonly ForwardedPort[] = [],
): readonly ForwardedPort[] {
  const groups = MAPPING.exec(text.trim())?.groups;
  if (groups === undefined) {
    throw new InvalidArgumentError(
      "Give the clients' port and the program's own, as in 8080:3000 or 10.0.0.5:6379:6380/tcp.",
    );
  }
  const kind = (groups['kind']?.toLowerCase() ?? 'http') as PortKind;
  const all = [
    ...earlier,
    { listen: listenOf(groups), target: portArgument(groups['target']!), kind },
  ];
  const loop = all.find(
    ({ listen }) => coversLoopback(listen) && all.some((it) => it.target === listen.port),
  );
  if (loop !== undefined) {
    throw new InvalidArgumentError(
      `Bellwether and the program cannot both listen on port ${loop.listen.port}: give the program another.`,
    );
  }
  if (earlier.some((it) => it.target === all.at(-1)!.target && it.kind !== kind))
    throw new InvalidArgumentError('A port of the program has one protocol.');
  return all;
}

/** `[HOST:]PORT`, on loopback by default. */
export function adminArgument(text: string): ListenConfig {
  const groups = ADDRESS.exec(text.trim())?.groups;
  if (groups === undefined) throw new InvalidArgumentError('Use PORT or HOST:PORT.');
  const { address = '127.0.0.1', port } = listenOf(groups);
  return { address, port };
}

function listenOf(groups: Readonly<Record<string, string | undefined>>): ListenConfig {
  const address = groups['ipv6'] ?? groups['host'];
  if (address !== undefined && (!isHost(address) || /^\d+$/.test(address)))
    throw new InvalidArgumentError(`${address} is not a host name or an IP address.`);
  return { address, port: portArgument(groups['port']!) };
}

const coversLoopback = ({ address = '::' }: ListenConfig): boolean =>
  ['::', '0.0.0.0', '::1', '127.0.0.1', 'localhost'].includes(address);

/** A path, or a URL that also gives the Host header and the program's port. */
export function readyArgument(text: string): string {
  if (/^\/[!-~]*$/.test(text) || (/^http:\/\//i.test(text) && URL.canParse(text))) return text;
  throw new InvalidArgumentError('Use a path such as /healthz, or http://example.com/healthz.');
}

/** Addresses and networks, separated by commas, added to the earlier ones. */
export function proxiesArgument(text: string, proxies = new BlockList()): BlockList {
  for (const item of text.split(',').map((it) => it.trim())) {
    const [, address = '', bits] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(item) ?? [];
    const bitsMax = isIP(address) === 4 ? 32 : 128;
    if (isIP(address) === 0 || Number(bits) > bitsMax)
      throw new InvalidArgumentError('Use IP addresses or networks, as in 10.0.0.7,10.1.0.0/16.');
    proxies.addSubnet(address, Number(bits ?? bitsMax), bitsMax === 32 ? 'ipv4' : 'ipv6');
  }
  return proxies;
}

export function signalArgument(text: string): NodeJS.Signals {
  const name = text.toUpperCase().replace(/^(SIG)?/, 'SIG');
  if (name in constants.signals) return name as NodeJS.Signals;
  throw new InvalidArgumentError('It must be a signal, such as SIGINT.');
}

/** Returns a parser of durations such as `30s`. */
export function durationArgument(minMs: number, maxMs = DAY_MS): (text: string) => number {
  return (text) => {
    const ms = Math.round(parseDuration(text) ?? Number.NaN);
    if (ms >= minMs && ms <= maxMs) return ms;
    const range = `from ${formatDuration(minMs)} to ${formatDuration(maxMs)}`;
    throw new InvalidArgumentError(`It must be a time with its unit, such as 5s, ${range}.`);
  };
}
