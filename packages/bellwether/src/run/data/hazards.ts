/* What a running program does that the gate does not cover, as far as /proc shows it. */
import { closeSync, openSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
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
}

/** Address, permissions, offset, device, inode and path. */
const SHARED_WRITABLE = /^\S+ .w.s \S+ \S+ \S+ +(\/.*)$/gm;
/** Browsers and libraries keep scratch databases there. */
const TEMPORARY = /^\/(tmp|var\/tmp|dev|proc|run)\/|\/\.cache\//;

export async function findHazards(
  pids: readonly number[],
  ports: readonly number[],
  replica: FolderReplica,
): Promise<Hazards> {
  const [mapped, outside, links] = [new Set<string>(), new Set<string>(), new Set<string>()];
  for (const pid of pids) {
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
  return { exposed, mapped: [...mapped], outside: [...outside] };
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
