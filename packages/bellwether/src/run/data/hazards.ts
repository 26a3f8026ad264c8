/* What a running program does that the gate does not cover, as far as /proc shows it. */
import { readFileSync, readlinkSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Descriptor, type FolderReplica, ofProcess } from '@bellwether/folder';
import { type Listener, listenersOf } from '../process/listeners.ts';
import type { RunSettings } from '../settings.ts';
import { changedInProject, isDatabase, isScratch } from './database-files.ts';
import { exclusionsOutside, type LinkOut } from './outside.ts';

export interface Hazards {
  /** The program's own sockets for forwarded ports, if other machines can reach them. */
  readonly exposed: readonly Listener[];
  /** Databases outside the folders that it has open for writing. */
  readonly outside: readonly string[];
  /** Those in its working directory that have changed since its start, perhaps by another process. */
  readonly changed: readonly string[];
  /** The names of its Redis servers that have no append-only file open in the folders. */
  readonly volatile: readonly string[];
  readonly link?: LinkOut | undefined;
}

const REDIS = /^(redis|valkey)-server$/;
/** The files that Redis 7 has open while it loads its append-only file, and afterwards. */
const OF_APPEND_ONLY = /\.(aof|base\.rdb)$/;

/** @param startedMs a temporary directory from after this time is the program's scratch space */
export async function findHazards(
  pids: readonly number[],
  {
    ports,
    data,
    workingDirectory = '.',
  }: Partial<RunSettings> & Pick<RunSettings, 'ports' | 'data'>,
  replica: FolderReplica,
  startedMs: number,
): Promise<Hazards> {
  const isExcluded = exclusionsOutside(data!.excludeOutside);
  const [written, links, volatile] = [new Set<string>(), new Set<string>(), new Set<string>()];
  for (const pid of pids) {
    const descriptors = Descriptor.of(pid);
    const name = textOf(pid, 'comm').trim();
    if (REDIS.test(name) && !isExcluded(`/${name}`)) {
      // Its working directory is its `dir`.
      const directory = ofProcess(pid, (it) => readlinkSync(`${it}/cwd`)) ?? '';
      const place = replica.covers(directory);
      const isCache = place === 'excluded' || (place === 'outside' && isExcluded(directory));
      const isSentinel = textOf(pid, 'cmdline').includes('[sentinel]');
      // Without descriptors, it has ended or is hidden.
      const isSaved = descriptors.length === 0 || descriptors.some((it) => isLog(it, replica));
      if (!isCache && !isSentinel && !isSaved) volatile.add(name);
    }
    for (const descriptor of descriptors) {
      const path = descriptor.target();
      links.add(path);
      const isElsewhere = path.startsWith('/') && replica.covers(path) === 'outside';
      if (isElsewhere && !isExcluded(path) && descriptor.state().access !== 'read')
        written.add(path);
    }
    await nextTurn();
  }
  const outside: string[] = [];
  for (const path of written)
    if ((await isDatabase(path)) && !(await isScratch(path, startedMs))) outside.push(path);
  const changed: string[] = [];
  for (const path of await changedInProject(workingDirectory, startedMs)) {
    const isElsewhere = replica.covers(path) === 'outside' && !isExcluded(path);
    if (isElsewhere && (await isDatabase(path))) changed.push(path);
  }
  const isExposed = ({ port, isLocal }: Listener): boolean =>
    !isLocal && ports.some(({ target }) => target === port);
  const exposed = data!.isShared ? [] : listenersOf(links).filter(isExposed);
  return { exposed, outside, changed, volatile: [...volatile] };
}

const textOf = (pid: number, file: string): string =>
  ofProcess(pid, (it) => readFileSync(`${it}/${file}`, 'utf8')) ?? '';

/** Redis overwrites its command line, and may have a password, so only its files show its settings. */
function isLog(descriptor: Descriptor, replica: FolderReplica): boolean {
  const path = descriptor.target();
  if (replica.covers(path) !== 'replicated') return false;
  return OF_APPEND_ONLY.test(path) || (descriptor.state().isAppending && !path.endsWith('.log'));
}
