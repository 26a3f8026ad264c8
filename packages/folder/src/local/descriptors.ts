/* The files that a process has open, as /proc shows them. It may end at any moment, or be another user's. */
import * as fs from 'node:fs';

const { O_APPEND, O_WRONLY, O_RDWR } = fs.constants;

export class Descriptor {
  readonly #link: string;

  private constructor(link: string) {
    this.#link = link;
  }

  static of(pid: number): readonly Descriptor[] {
    const numbers = tried(() => fs.readdirSync(`/proc/${pid}/fd`)) ?? [];
    return numbers.map((it) => new Descriptor(`/proc/${pid}/fd/${it}`));
  }

  /** A path, or a text such as `socket:[123]`. Empty once it is closed. */
  target(encoding: 'utf8' | 'latin1' = 'utf8'): string {
    return tried(() => fs.readlinkSync(this.#link, encoding)) ?? '';
  }

  state(): { access: 'read' | 'write' | 'both'; isAppending: boolean; position: number } {
    const info = tried(() => fs.readFileSync(this.#link.replace('/fd/', '/fdinfo/'), 'latin1'));
    const flags = parseInt(/^flags:\s*(\d+)/m.exec(info ?? '')?.[1] ?? '0', 8);
    return {
      access: flags & O_RDWR ? 'both' : flags & O_WRONLY ? 'write' : 'read',
      isAppending: (flags & O_APPEND) !== 0,
      position: Number(/^pos:\s*(\d+)/m.exec(info ?? '')?.[1]),
    };
  }
}

function tried<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}
