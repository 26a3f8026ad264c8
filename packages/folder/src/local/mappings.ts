/* The means by which some processes can write without an event, as /proc/PID/maps shows them. */
import * as fs from 'node:fs';
import { fileClockMs } from '../linux/files.ts';
import { Descriptor, ofProcess } from './descriptors.ts';

/** Permissions, offset, device, inode and path. Searching for the first is the fastest way. */
const SHARED = / .([w-]).s \S+ \S+ (\d+) +(.*)/g;
const AIO_RING = '/[aio] (deleted)';
const GROUP_OR_OTHERS_WRITE = 0o022;

/** Why a file can change without an event, and without a new time. */
export type Silence = 'mapped' | 'aio' | 'hidden' | 'fileSystem';

export class Mappings {
  /** On the clock of the files. The maps were read after that. */
  readonly takenMs = fileClockMs();
  /** Paths and inodes. The former miss another name, and the latter differ on an overlay. */
  readonly #shared = new Set<string | number>();
  readonly #writable = new Set<string | number>();
  /** The users of the processes that the kernel does not show. */
  readonly #hidden = new Set<number>();
  /** The places and inodes that are open for writing, if they were asked for. */
  readonly opened: ReadonlySet<string | number> | undefined;
  #hasAio = false;

  constructor(pids: readonly number[], extent: 'maps' | 'descriptors') {
    // They come first, because a file may be closed once it is mapped.
    this.opened = extent === 'maps' ? undefined : new Set(pids.flatMap(openForWriting));
    for (const pid of pids) {
      const maps = ofProcess(pid, (it) => fs.readFileSync(`${it}/maps`, 'latin1')) ?? '';
      if (maps === 'denied') this.#hidden.add(userOf(pid));
      for (const [, write, ino, place] of maps.matchAll(SHARED)) {
        this.#hasAio ||= place === AIO_RING;
        this.#shared.add(place!).add(Number(ino));
        if (write === 'w') this.#writable.add(place!).add(Number(ino));
      }
    }
  }

  /** Also true for a mapping that can be made writable. */
  has(place: string, { ino }: fs.Stats): boolean {
    return this.#shared.has(place) || this.#shared.has(ino);
  }

  /** For a file that some process has open for writing. */
  silenceOf(place: string, stats: fs.Stats): Silence | undefined {
    if (this.#writable.has(place) || this.#writable.has(stats.ino)) return 'mapped';
    if (this.#hasAio) return 'aio';
    return this.mayBeHidden(stats) ? 'hidden' : undefined;
  }

  /** True if a process that cannot be inspected could write the file. */
  mayBeHidden({ uid, mode }: fs.Stats): boolean {
    // A process may have opened root's file before it gave up root.
    const isOthers = uid !== 0 && (mode & GROUP_OR_OTHERS_WRITE) === 0;
    const mayWrite = (user: number): boolean => !isOthers || user === 0 || user === uid;
    return this.#hidden.values().some(mayWrite);
  }
}

function openForWriting(pid: number): readonly (string | number)[] {
  return Descriptor.of(pid).flatMap((it) => {
    const place = it.target('latin1');
    const state = place.startsWith('/') ? it.state() : undefined;
    return state === undefined || state.access === 'read' ? [] : [place, state.ino];
  });
}

/** 0 if it is not known. */
function userOf(pid: number): number {
  const status = ofProcess(pid, (it) => fs.readFileSync(`${it}/status`, 'latin1')) ?? '';
  return Number(/^Uid:.*\t(\d+)$/m.exec(status)?.[1] ?? 0);
}
