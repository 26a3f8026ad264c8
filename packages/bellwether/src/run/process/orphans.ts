/* The id of a start names its supervisor, so that a later one can recognize what that has left. */
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { sleep } from '@bellwether/basics';
import { stopThread } from '@bellwether/folder';
import { processTable } from './process-table.ts';
import { MARK_DESCRIPTOR, processTree } from './process-tree.ts';
import { treeControl } from './tree-control.ts';

const ATTEMPTS = 100;
const PAUSE_MS = 10;

/** A pid means something only in its namespace. */
const namespace = (): string => fs.readlinkSync('/proc/self/ns/pid').replace(/\D/g, '');

export const newRunId = (): string =>
  `${namespace()}-${process.pid}-${randomBytes(8).toString('hex')}`;

/** Kills the programs whose supervisor and guard were killed together. Returns their pids. */
export async function killOrphans(): Promise<readonly number[]> {
  const table = processTable(fs);
  const pattern = new RegExp(`BELLWETHER_RUN_ID=(${namespace()}-(\\d+)-\\w+)`);
  const ids = table.list().flatMap((pid) => {
    const [, id, supervisor] = pattern.exec(table.read(pid, 'environ')) ?? [];
    return id === undefined || table.exists(Number(supervisor)) ? [] : [id];
  });
  const killed: number[] = [];
  for (const id of new Set(ids)) killed.push(...(await killStart(id)));
  return killed;
}

/**
 * Kills a start that has been replaced, if its replica shares this one's ports. That replica may
 * keep it frozen until it learns of its successor.
 */
export async function killReplaced(id: string): Promise<void> {
  const table = processTable(fs);
  const [itsNamespace, supervisor = ''] = id.split('-');
  const isNeighbour = table.linkOf(supervisor, 'ns/net') === table.linkOf('self', 'ns/net');
  if (itsNamespace === namespace() && isNeighbour) await killStart(id);
}

async function killStart(id: string): Promise<ReadonlySet<number>> {
  const killed = new Set<number>();
  // A shell that such a program has opened may have started this supervisor.
  if (id === process.env['BELLWETHER_RUN_ID']) return killed;
  const table = processTable(fs);
  const control = treeControl(table, processTree(table), stopThread);
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const pids = control.kill({ id, descriptor: MARK_DESCRIPTOR, supervisor: 0 });
    if (pids.length === 0) break;
    for (const pid of pids) killed.add(pid);
    await sleep(PAUSE_MS);
  }
  return killed;
}
