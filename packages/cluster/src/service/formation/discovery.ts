import cluster from 'node:cluster';
import { isIP } from 'node:net';
import { LIMITS } from '../../shared/limits.ts';
import { addressText, type Address } from './announcement.ts';
import { FORMATION_LIMITS } from './limits.ts';

/** The parsed `discovery` option. */
export interface Discovery {
  /** 'name' is a single DNS name, whose addresses change as replicas come and go. */
  readonly kind: 'name' | 'list' | 'local';
  readonly entries: readonly Address[];
}

const ENTRY = /^(?:\[(?<bracketed>[\da-f:.]+)\]|(?<plain>[\w.-]+))(?::(?<port>\d{1,5}))?$/i;

/** Returns the parsed option, or a message that says what is wrong with it. */
export function parseDiscovery(
  given: unknown,
  port: number = FORMATION_LIMITS.port,
): Discovery | string {
  const texts: unknown = typeof given === 'string' ? given.split(/[\s,]+/) : given;
  const usage = "must be a DNS name, a list of host or host:port, or 'local'";
  if (!Array.isArray(texts) || !texts.every((text) => typeof text === 'string')) return usage;
  const items = [...new Set(texts.map((text) => text.trim().toLowerCase()))].filter(Boolean);
  if (items.length === 0) return usage;
  if (items.length === 1 && items[0] === 'local') {
    return { kind: 'local', entries: addressesFrom({ host: '127.0.0.1', port }) };
  }
  const { replicasMax } = FORMATION_LIMITS;
  if (items.length > replicasMax) return `has more than ${replicasMax} entries`;
  const entries: Address[] = [];
  for (const item of items) {
    const entry = parseEntry(item, port);
    if (entry === undefined) return `${JSON.stringify(item.slice(0, 80))} is not host or host:port`;
    entries.push(entry);
  }
  const taken = new Set(entries.map(addressText));
  const clash = entries.find((it) => taken.has(addressText({ ...it, port: it.port + 1 })));
  if (clash !== undefined) {
    return `the replica at ${addressText(clash)} also needs port ${clash.port + 1}`;
  }
  const isName = entries.length === 1 && isIP(entries[0]!.host) === 0;
  return { kind: isName ? 'name' : 'list', entries };
}

/** True in a worker of `node:cluster` and in an instance of pm2. */
export function isOneOfSeveral(environment: NodeJS.ProcessEnv = process.env): boolean {
  return cluster.isWorker || environment['NODE_APP_INSTANCE'] !== undefined;
}

/** True if other replicas with the same settings may run on this host. */
export const sharesHost = ({ kind }: Discovery): boolean => kind === 'local' || isOneOfSeveral();

/** The addresses that the processes of one host choose from, beginning with `first`. */
export function addressesFrom({ host, port: first }: Address): readonly Address[] {
  const { localReplicasMax } = FORMATION_LIMITS;
  const ports = Array.from({ length: localReplicasMax }, (_, at) => first + 2 * at);
  return ports.filter((port) => port < 65_535).map((port) => ({ host, port }));
}

function parseEntry(text: string, defaultPort: number): Address | undefined {
  if (isIP(text) !== 0) return { host: text, port: defaultPort };
  const groups = text.length > LIMITS.hostCharactersMax ? undefined : ENTRY.exec(text)?.groups;
  const host = groups?.['bracketed'] ?? groups?.['plain'];
  const port = Number(groups?.['port'] ?? defaultPort);
  return host === undefined || port < 1 || port > 65_534 ? undefined : { host, port };
}
