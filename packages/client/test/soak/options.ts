import { parseArgs } from 'node:util';
import { SYSTEMS, type System } from '../servers/systems.ts';

export const USAGE = `Kills and pauses servers and clients while the clients use every recipe, and checks the results.

usage: npm run proof -- soak [options]
  --minutes N     length of the fault phase (default 4)
  --clients N     clients, each of which uses every recipe (default 20)
  --workers N     client processes (default 4)
  --seed N        determines the faults and the workload (default: from the clock)
  --server NAME   bellwether (default), or one of: ${SYSTEMS.slice(1)
    .map(({ name }) => name)
    .join(', ')}
  --help          this text

The exit code is 1 if a check fails.`;

export interface SoakOptions {
  readonly minutes: number;
  readonly clients: number;
  readonly workers: number;
  readonly seed: number;
  readonly system: System;
}

/** Returns undefined if only the usage was requested. Throws on invalid arguments. */
export function parseOptions(args: readonly string[]): SoakOptions | undefined {
  const { values } = parseArgs({
    args: [...args],
    options: {
      minutes: { type: 'string', default: '4' },
      clients: { type: 'string', default: '20' },
      workers: { type: 'string', default: '4' },
      seed: { type: 'string', default: String(Date.now() % 1_000_000) },
      server: { type: 'string', default: 'bellwether' },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return undefined;
  const wanted = values.server.toLowerCase();
  const system = SYSTEMS.find(({ name }) => name.toLowerCase().startsWith(wanted));
  if (system === undefined) throw new Error(`unknown server ${values.server}`);
  if (system.missing !== undefined) throw new Error(`${system.name}: ${system.missing}`);
  const numbers = {
    minutes: Number(values.minutes),
    clients: Number(values.clients),
    workers: Number(values.workers),
    seed: Number(values.seed),
  };
  for (const [name, value] of Object.entries(numbers)) {
    if (!(value >= 0)) throw new Error(`--${name} is not a number`);
  }
  return { ...numbers, system };
}
