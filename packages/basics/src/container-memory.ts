/*
 * `process.constrainedMemory()` reads only the process's own cgroup, and takes a soft limit for the
 * hard one. The files are described in the kernel's cgroup-v2.rst and cgroup-v1/memory.rst.
 */
import { readFileSync } from 'node:fs';

/** Version 1 shows the absence of a limit as almost 2^63. */
const LIMIT_BYTES_MAX = 2 ** 62;

let knownFiles: readonly string[] | undefined;

/** The memory at which the kernel ends a process of this cgroup or a parent, or else Infinity. */
export function containerMemoryBytes(): number {
  return lowestLimit((knownFiles ??= limitFiles(''))) ?? (process.constrainedMemory() || Infinity);
}

/** @param root precedes every path */
export function limitFiles(root: string): string[] {
  const own = read(`${root}/proc/self/cgroup`);
  const ofVersion1 = /^\d+:(?:[^:\n]*,)?memory(?:,[^:\n]*)?:(.*)$/m.exec(own)?.[1];
  const path = ofVersion1 ?? /^0::(.*)$/m.exec(own)?.[1];
  if (path === undefined) return [];
  const kind = ofVersion1 === undefined ? / - cgroup2 / : / - cgroup .*\bmemory\b/;
  const mounts = read(`${root}/proc/self/mountinfo`).split('\n');
  return mounts
    .filter((line) => kind.test(line))
    .flatMap((line) => {
      const [top = '', mountPoint = ''] = line.split(' ').slice(3, 5).map(unescaped);
      // A container has only its own part of the hierarchy mounted.
      if (top !== '/' && !`${path}/`.startsWith(`${top}/`)) return [];
      const names = [root + mountPoint, ...path.slice(top.length).split('/').filter(Boolean)];
      const folders = names.map((_, at) => names.slice(0, at + 1).join('/'));
      if (ofVersion1 === undefined) return folders.map((it) => `${it}/memory.max`);
      // The statistics also cover the parents that are not mounted.
      return [
        ...folders.map((it) => `${it}/memory.limit_in_bytes`),
        `${folders.at(-1)}/memory.stat`,
      ];
    });
}

/** Undefined if none of the files states a limit, or that there is none. */
export function lowestLimit(files: readonly string[]): number | undefined {
  const limits = files
    .flatMap((file) => /^(?:hierarchical_memory_limit )?(\d+|max)$/m.exec(read(file))?.[1] ?? [])
    .map((text) => (Number(text) < LIMIT_BYTES_MAX ? Number(text) : Infinity));
  return limits.length === 0 ? undefined : Math.min(...limits);
}

const unescaped = (field: string): string =>
  field.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)));

function read(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
