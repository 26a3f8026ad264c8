/* The files that a process has open, as /proc shows them. It may end at any moment, or be another user's. */
import * as fs from 'node:fs';
import { codeOf } from '../errors.ts';
import { asOwner } from '../linux/files.ts';

const { O_APPEND, O_WRONLY, O_RDWR } = fs.constants;

/** Reads something below /proc/PID. 'denied' if the kernel hides it, and undefined if it is gone. */
export function ofProcess<T>(
  pid: number,
  read: (directory: string) => T,
): T | 'denied' | undefined {
  const directory = `/proc/${pid}`;
  const attempt = (action: () => T | 'denied' | undefined) => {
    try {
      return action();
    } catch (error) {
      return ['ENOENT', 'ESRCH'].includes(codeOf(error) ?? '') ? undefined : 'denied';
    }
  };
  const result = attempt(() => read(directory));
  if (result !== 'denied') return result;
  return attempt(() => asOwner(fs.statSync(directory), () => read(directory)));
}

export class Descriptor {
  readonly #pid: number;
  readonly #number: string;

  private constructor(pid: number, number: string) {
    this.#pid = pid;
    this.#number = number;
  }

  static of(pid: number): readonly Descriptor[] {
    const numbers = ofProcess(pid, (it) => fs.readdirSync(`${it}/fd`));
    return typeof numbers === 'object' ? numbers.map((it) => new Descriptor(pid, it)) : [];
  }

  /** A path, or a text such as `socket:[123]`. Empty once it is closed. */
  target(encoding: 'utf8' | 'latin1' = 'utf8'): string {
    return this.#read((it) => fs.readlinkSync(`${it}/fd/${this.#number}`, encoding));
  }

  state(): { access: 'read' | 'write' | 'both'; isAppending: boolean; ino: number } {
    const info = this.#read((it) => fs.readFileSync(`${it}/fdinfo/${this.#number}`, 'latin1'));
    const flags = parseInt(/^flags:\s*(\d+)/m.exec(info)?.[1] ?? '0', 8);
    return {
      access: flags & O_RDWR ? 'both' : flags & O_WRONLY ? 'write' : 'read',
      isAppending: (flags & O_APPEND) !== 0,
      ino: Number(/^ino:\s*(\d+)/m.exec(info)?.[1]),
    };
  }

  #read(read: (directory: string) => string): string {
    const text = ofProcess(this.#pid, read);
    return text === 'denied' ? '' : (text ?? '');
  }
}
