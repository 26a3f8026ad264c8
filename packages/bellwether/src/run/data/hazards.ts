/* What a running program does that the gate does not cover, as far as /proc shows it. */
import { closeSync, openSync } from 'node:fs';
import { readFile, readlink, stat } from 'node:fs/promises';
import { Descriptor, type FolderReplica, journalModeOf } from '@bellwether/folder';
import { isLoopback } from '../../node/http/origin-rule.ts';
import { listeningAddresses } from '../process/listening.ts';

export interface Hazards {
  /** The program's own addresses for forwarded ports, if other machines can reach them. */
  readonly exposed: readonly string[];
  /** Replicated files that it can change through memory. */
  readonly mapped: readonly string[];
  /** Databases outside the folders that it has open for writing. */
  readonly outside: readonly string[];
  /** The names of its Redis servers that have no append-only file open in the folders. */
  readonly volatile: readonly string[];
}

/** Address, permissions, offset, device, inode and path. */
const SHARED_WRITABLE = /^\S+ .w.s \S+ \S+ \S+ +(\/.*)$/gm;
/** Browsers and libraries keep scratch databases there. */
const TEMPORARY = /^\/(tmp|var\/tmp|dev|proc|run)\/|\/\.cache\//;
const REDIS = /^(redis|valkey)-server$/;
/** The files that Redis 7 has open while it loads its append-only file, and afterwards. */
const OF_APPEND_ONLY = /\.(aof|base\.rdb)$/;

export async function findHazards(
  pids: readonly number[],
  ports: readonly number[],
  replica: FolderReplica,
): Promise<Hazards> {
  const [mapped, outside, links] = [new Set<string>(), new Set<string>(), new Set<string>()];
  const volatile = new Set<string>();
  for (const pid of pids) {
    const name = (await readFile(`/proc/${pid}/comm`, 'utf8').catch(() => '')).trim();
    if (REDIS.test(name) && (await isVolatile(pid, ports, replica))) volatile.add(name);
    const maps = await readFile(`/proc/${pid}/maps`, 'utf8').catch(() => '');
    for (const [, path = ''] of maps.matchAll(SHARED_WRITABLE))
      if (!/(-shm| \(deleted\))$/.test(path) && replica.covers(path) === 'replicated')
        mapped.add(path);
    for (const descriptor of Descriptor.of(pid)) {
      const path = descriptor.target();
      links.add(path);
      const isElsewhere =
        path.startsWith('/') && !TEMPORARY.test(path) && replica.covers(path) === 'outside';
      const isWritten = isElsewhere && descriptor.state().access === 'both';
      if (isWritten && (await isDatabase(path).catch(() => false))) outside.add(path);
    }
  }
  const isExposed = (address: string): boolean => {
    const [, host = '', port] = /^\[?(.*?)\]?:(\d+)$/.exec(address)!;
    return ports.includes(Number(port)) && !isLoopback(host);
  };
  const exposed = listeningAddresses(links).filter(isExposed);
  return { exposed, mapped: [...mapped], outside: [...outside], volatile: [...volatile] };
}

/** Redis overwrites its command line, and may have a password, so only its files show its settings. */
async function isVolatile(pid: number, ports: readonly number[], replica: FolderReplica) {
  const title = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
  if (title.includes('[sentinel]')) return false;
  const descriptors = Descriptor.of(pid);
  const isAppendOnly = (it: Descriptor): boolean =>
    replica.covers(it.target()) === 'replicated' &&
    (OF_APPEND_ONLY.test(it.target()) || (it.state().isAppending && !it.target().endsWith('.log')));
  if (descriptors.some(isAppendOnly)) return false;
  // Its working directory is its `dir`.
  const place = replica.covers(await readlink(`/proc/${pid}/cwd`).catch(() => ''));
  if (place !== 'outside') return place === 'replicated';
  // One that only the program uses, and that has not been given a folder, is taken for a cache.
  const addresses = listeningAddresses(new Set(descriptors.map((it) => it.target())));
  return addresses.some((it) => ports.some((port) => it.endsWith(`:${port}`)));
}

async function isDatabase(path: string): Promise<boolean> {
  if (!(await stat(path)).isFile()) return false;
  const descriptor = openSync(path, 'r');
  try {
    return journalModeOf(descriptor) !== undefined;
  } finally {
    closeSync(descriptor);
  }
}
