// Measures the idle cost, failover and throughput of many groups on three nodes.
import { parseArgs } from 'node:util';
import { checkoutsWith } from '../checkout.ts';
import { parseNumber, splitList, UsageError } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram } from '../program.ts';
import { failoverTable, idleTable, writesTable } from './measure.ts';
import { serverTable } from './server.ts';

const USAGE = `Measures three processes with a ClusterHost each. Commands have 100 bytes. Needs Linux.

usage: npm run bench -- groups [options]
  --only A,...      of idle, failover, writes (the default), and server: one server's idle trees
  --idle N          groups that do nothing (default 1000)
  --failover N      groups when a node is killed (default 300)
  --kills N         (default 9)
  --groups N,...    groups that are written to (default 1,16)
  --writers N,...   on each node, distributed over the groups (default 64,1024,8192)
  --seconds N       of each load (default 3)
  --rounds N        of the writes (default 3)
  --against DIR     another checkout too
  --write PART      write the tables into that section of docs/performance.md
  --help            this text`;

await runProgram(async () => {
  const { values } = parseArgs({
    options: {
      only: { type: 'string', default: 'idle,failover,writes' },
      idle: { type: 'string', default: '1000' },
      failover: { type: 'string', default: '300' },
      kills: { type: 'string', default: '9' },
      groups: { type: 'string', default: '1,16' },
      writers: { type: 'string', default: '64,1024,8192' },
      seconds: { type: 'string', default: '3' },
      rounds: { type: 'string', default: '3' },
      against: { type: 'string' },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return console.log(USAGE);
  const one = (name: 'idle' | 'failover' | 'kills' | 'seconds' | 'rounds'): number =>
    parseNumber(`--${name}`, values[name], 1, 10_000);
  const several = (name: 'groups' | 'writers'): number[] =>
    splitList(values[name]).map((text) => parseNumber(`--${name}`, text, 1, 10_000));
  const [idle, failover, kills, seconds] = [
    one('idle'),
    one('failover'),
    one('kills'),
    one('seconds'),
  ];
  const load = { counts: several('groups'), writers: several('writers'), rounds: one('rounds') };
  const checkouts = checkoutsWith(values.against);
  const parts = new Map([
    ['idle', () => idleTable(checkouts, idle)],
    ['server', () => serverTable(checkouts, idle)],
    ['failover', () => failoverTable(checkouts, failover, kills)],
    ['writes', () => writesTable(checkouts, { ...load, seconds })],
  ]);
  const wanted = splitList(values.only).map((name) => {
    const part = parts.get(name);
    if (part === undefined) throw new UsageError(`--only: there is no "${name}"`);
    return part;
  });
  if (values.write !== undefined) checkPart(values.write);
  const tables: string[] = [];
  for (const part of wanted) tables.push(await part());
  publish('groups', tables, values.write);
});
