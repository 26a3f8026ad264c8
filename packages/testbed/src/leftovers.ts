/*
 * Namespaces and mounts outlive a process that is killed with -9. Their names include the process
 * id, so that the next run can remove those of dead processes.
 */
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { run } from './commands.ts';

const PREFIX = 'bw';
const OWNED = new RegExp(`^${PREFIX}(\\d+)\\.`);
let made = 0;

const cleanUps = new Set<() => void>();
process.on('exit', () => cleanUps.forEach((cleanUp) => cleanUp()));

/**
 * Runs `cleanUp` when this process exits. Node.js warns about more than ten listeners.
 *
 * @returns a function that runs it earlier instead
 */
export function onExit(cleanUp: () => void): () => void {
  cleanUps.add(cleanUp);
  return () => {
    if (cleanUps.delete(cleanUp)) cleanUp();
  };
}

/** Returns a name that is unique across processes, of at most 13 characters. */
export function newName(): string {
  made += 1;
  return `${PREFIX}${process.pid}.${made}`;
}

/** Removes the namespaces and mounts of dead processes. */
export function removeLeftovers(): void {
  for (const name of namespaces()) if (isOrphan(name)) removeNamespace(name);
  for (const { source, target } of mounts()) if (isOrphan(source)) unmount(target);
}

export function processesIn(namespace: string): readonly number[] {
  return run('ip', ['netns', 'pids', namespace]).split('\n').filter(Boolean).map(Number);
}

/** Kills the processes in a namespace and deletes it. */
export function removeNamespace(name: string): void {
  attempt(() => {
    for (const pid of processesIn(name)) attempt(() => void process.kill(pid, 'SIGKILL'));
  });
  attempt(() => void run('ip', ['netns', 'del', name]));
}

/** Unmounts lazily, even if the file system is in use. */
export function unmount(target: string): void {
  attempt(() => void run('umount', ['--lazy', target]));
}

function namespaces(): readonly string[] {
  const lines = run('ip', ['netns', 'list']).split('\n');
  return lines.map((line) => line.split(' ')[0] ?? '').filter(Boolean);
}

function mounts(): readonly { readonly source: string; readonly target: string }[] {
  const lines = readFileSync('/proc/mounts', 'utf8').split('\n');
  return lines.map((line) => {
    const [source = '', target = ''] = line.split(' ');
    return { source: mediumOf(source), target };
  });
}

/** For a loop device, returns the name of its backing file's directory. */
function mediumOf(source: string): string {
  if (!source.startsWith('/dev/loop')) return source;
  const file = `/sys/block/${basename(source)}/loop/backing_file`;
  return existsSync(file) ? basename(dirname(readFileSync(file, 'utf8'))) : source;
}

function isOrphan(name: string): boolean {
  const pid = OWNED.exec(name)?.[1];
  return pid !== undefined && !existsSync(`/proc/${pid}`);
}

/** Ignores errors, because two runs may clean up at the same time. */
function attempt(action: () => void): void {
  try {
    action();
  } catch {
    // Gone already.
  }
}
