import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePorts } from './ports.ts';

/** The client, peer and election ports. */
export const PORTS_PER_SERVER = 3;

/** The files and ports of one server of an ensemble. */
export interface ServerPlace {
  readonly id: number;
  /** An existing directory that contains `myid`. */
  readonly dataDirectory: string;
  /** The path for its zoo.cfg. */
  readonly configFile: string;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly electionPort: number;
}

let lastSearch: Promise<unknown> = Promise.resolve();

/** Finds consecutive free ports. Searches take turns, or each would interrupt the other's row. */
export function findPortsInARow(count: number): Promise<number[]> {
  const search = async (): Promise<number[]> => {
    const ports = await findFreePorts(count);
    return ports.every((port, at) => port === ports[0]! + at) ? ports : search();
  };
  return (lastSearch = lastSearch.then(search, search));
}

/** Creates a data directory for each server. `ports` has PORTS_PER_SERVER entries per server. */
export function layOutEnsemble(
  directoryOf: (id: number) => string,
  ports: readonly number[],
  firstId = 1,
): readonly ServerPlace[] {
  const count = ports.length / PORTS_PER_SERVER;
  return Array.from({ length: count }, (_, i) => {
    const id = firstId + i;
    const dataDirectory = join(directoryOf(id), String(id));
    mkdirSync(dataDirectory, { recursive: true });
    writeFileSync(join(dataDirectory, 'myid'), `${id}\n`);
    return {
      id,
      dataDirectory,
      configFile: join(directoryOf(id), `${id}.cfg`),
      clientPort: ports[i]!,
      peerPort: ports[count + i]!,
      electionPort: ports[2 * count + i]!,
    };
  });
}
