import { existsSync, writeFileSync } from 'node:fs';
import { messageOf } from '../../objects/json.ts';

/** Tells a restarted pod from a new one, whose configuration may be why it finds no cluster. */
export class ServedFile {
  /** True if an earlier process of this pod has passed the probe `serving`. */
  readonly wasThere: boolean;
  #unwritten: string | undefined;

  constructor(path: string | undefined) {
    this.wasThere = path !== undefined && existsSync(path);
    this.#unwritten = this.wasThere ? undefined : path;
  }

  /** Tries once. */
  write(warn: (text: string) => void): void {
    const path = this.#unwritten;
    this.#unwritten = undefined;
    try {
      if (path !== undefined) writeFileSync(path, '', { flag: 'a' });
    } catch (error) {
      warn(`servedFile cannot be written, so a restart will need a majority: ${messageOf(error)}`);
    }
  }
}
