import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { CLI, type System } from './systems.ts';

export interface Systems {
  readonly bellwether: System;
  readonly zookeeper: System;
}

/** Starts ZooKeeper from a copy of a data directory, and Bellwether from an import of it. */
export function beginningWith(data: string, { bellwether, zookeeper }: Systems): Systems {
  const copy = (directory: string): void =>
    cpSync(join(data, 'version-2'), join(directory, 'version-2'), { recursive: true });
  const importTo = (directory: string): void => {
    const to = join(directory, 'bellwether');
    execFileSync(process.execPath, [CLI, 'import', data, '--to', to, '--sessions', 'keep']);
  };
  return {
    bellwether: { ...bellwether, prepare: importTo },
    zookeeper: { ...zookeeper, prepare: copy },
  };
}
