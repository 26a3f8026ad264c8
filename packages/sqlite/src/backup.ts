import { createReadStream, rmSync, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, join, resolve, sep } from 'node:path';
import { ClusterError, isClusterError, type CallOptions } from '@bellwether/cluster';
import {
  ARCHIVE_LIMITS,
  type CallLink,
  checkPath,
  followLinks,
  historyTag,
  type IncomingCall,
  unfinishedPath,
  untilMountResponds,
  writeOutput,
} from '@bellwether/cluster/internal';
import { readTag, writeTag } from './files/history-tag.ts';
import type { Snapshot } from './files/snapshot.ts';
import { makeStandalone } from './files/standalone.ts';
import { JOURNAL_SUFFIXES, removeJournals } from './files/journals.ts';
import type { OpenState } from './machine/open-state.ts';
import type { Reply, Request } from './remote/messages.ts';
import { inSteps, readCurrent, type Replica } from './replica.ts';

/** The files being written. Two backups to one file would share a temporary file. */
const targets = new Set<string>();

/** @param dataLogDir the node's option, if it is known */
export function writeBackup(
  replica: Replica,
  dataLogDir: string | undefined,
  file: string,
  options: CallOptions,
): Promise<{ index: number; bytes: number }> {
  return inSteps('the backup', options, async (signal) => {
    try {
      const dataDir = dataDirOf(replica);
      const timeoutMs = options.timeoutMs ?? majorityMsMax(replica);
      checkPath('the file', file);
      await untilMountResponds(file, signal);
      return await withTarget(file, [dataDir, resolve(dataLogDir ?? dataDir)], (target) =>
        copyTo(target, replica, { signal, timeoutMs }),
      );
    } catch (cause) {
      throw failureOf(file, cause, replica);
    }
  });
}

/**
 * Makes a backup for a script, which has no driver to finish one.
 *
 * @returns the index of the state that was sent
 */
export async function sendBackup(replica: Replica, call: IncomingCall): Promise<number> {
  const { signal } = call;
  // The next backup deletes what a crash has left here, and so does the removal of the group.
  const folder = `${replica.machine.directory}.sending`;
  const remove = (): Promise<void> => rm(folder, { recursive: true, force: true });
  const file = join(folder, 'backup.db');
  try {
    await remove();
    const index = await copyTo(file, replica, { signal, timeoutMs: majorityMsMax(replica) });
    for await (const chunk of createReadStream(file)) await call.send(chunk as Buffer);
    return index;
  } catch (cause) {
    throw failureOf('on the replica', cause, replica);
  } finally {
    await remove();
  }
}

/** Saves what `sendBackup` sends. */
export function receiveBackup(
  link: CallLink,
  file: string,
  options: CallOptions,
): Promise<{ index: number; bytes: number }> {
  return inSteps('the backup', options, (signal) =>
    withTarget(file, [], async (target) => {
      const verify = async (): Promise<void> => {
        signal.throwIfAborted();
        removePlaceholder(target);
      };
      const request: Request = { type: 'backup' };
      const reply = await link.download(
        request,
        (chunks) => writeOutput(target, chunks, { readTag, verify }),
        signal,
      );
      return (reply as Reply).value as number;
    }).catch((cause: unknown) => {
      throw failureOf(file, cause, undefined);
    }),
  );
}

/** @param write returns the index of the state that it has written */
async function withTarget(
  file: string,
  directories: readonly string[],
  write: (target: string) => Promise<number>,
): Promise<{ index: number; bytes: number }> {
  checkPath('the file', file);
  const target = followLinks(resolve(file));
  checkTarget(file, target, directories);
  targets.add(target);
  const index = await write(target).finally(() => targets.delete(target));
  return { index, bytes: statSync(target).size };
}

function failureOf(place: string, cause: unknown, replica: Replica | undefined): ClusterError {
  if (isClusterError(cause) && cause.code !== 'STATE_DAMAGED') return cause;
  // Without a peer, a repair would only stop a node that may still answer most queries.
  if (replica?.isAlone === false) replica.machine.reportIfDamage(cause);
  const message = `cannot write the backup ${place}: ${(cause as Error).message}`;
  return new ClusterError('BACKUP_FAILED', message, { cause });
}

/** `requestTimeoutMs` limits only the wait for a majority, because a large copy takes longer. */
const majorityMsMax = ({ cluster }: Replica): number =>
  Math.min(cluster.inspection.options.requestTimeoutMs ?? Infinity, ARCHIVE_LIMITS.leaderMsMax);

/** A state directory is `<dataDir>/durable-state/<group>`. */
const dataDirOf = ({ machine }: Replica): string => resolve(machine.directory, '..', '..');

function checkTarget(file: string, target: string, directories: readonly string[]): void {
  const refuse = (why: string): never => {
    throw new ClusterError('BAD_OPTIONS', `cannot write the backup ${file}: ${why}`);
  };
  const inside = directories.find((it) => `${target}${sep}`.startsWith(followLinks(it) + sep));
  if (inside !== undefined) refuse(`it is in the data directory ${inside}. Choose another place`);
  const stats = statSync(target, { throwIfNoEntry: false });
  if (unfinishedPath(file) === undefined || stats?.isFile() === false) {
    refuse('it is not a regular file. Name a file');
  }
  if (targets.has(target)) refuse('another backup is writing it. Wait for that one');
  for (const journal of JOURNAL_SUFFIXES.map((suffix) => target + suffix)) {
    if ((statSync(journal, { throwIfNoEntry: false })?.size ?? 0) === 0) continue;
    refuse(`SQLite would apply ${journal} to it. Close that database, or choose another name`);
  }
}

/** @returns the index of the state that was copied */
async function copyTo(
  target: string,
  replica: Replica,
  { signal, timeoutMs }: { readonly signal: AbortSignal; readonly timeoutMs: number },
): Promise<number> {
  const pin = async (state: OpenState) => {
    const index = state.writer.appliedIndex;
    return { store: state.store, index, snapshot: await state.beginSnapshot() };
  };
  const { store, index, snapshot } = await readCurrent(replica, pin, { signal, timeoutMs });
  const dataDir = dataDirOf(replica);
  const verify = async (copy: string): Promise<void> => {
    store.endSnapshot(snapshot);
    await removeJournals(copy);
    try {
      await makeStandalone(copy);
    } finally {
      await removeJournals(copy);
    }
    const groupId = Number(basename(replica.machine.directory)) || undefined;
    const tag = historyTag({ dataDir, groupId, identity: replica.cluster.status.history?.id });
    if (tag !== undefined) await writeTag(copy, tag);
    signal.throwIfAborted();
    removePlaceholder(target);
  };
  try {
    await writeOutput(target, chunksUntil(signal, snapshot), { readTag, verify, dataDir });
    return index;
  } finally {
    store.endSnapshot(snapshot);
  }
}

/** An empty file, as from `mktemp`, would be filled in place, which blocks the event loop. */
function removePlaceholder(target: string): void {
  const stats = statSync(target, { throwIfNoEntry: false });
  if (stats?.size !== 0 || stats.uid !== (process.getuid?.() ?? stats.uid)) return;
  try {
    rmSync(target);
  } catch {
    // A mount point, or a file in a read-only directory, can only be filled in place.
  }
}

async function* chunksUntil(signal: AbortSignal, snapshot: Snapshot): AsyncGenerator<Uint8Array> {
  for await (const chunk of snapshot.chunks()) {
    signal.throwIfAborted();
    yield chunk;
  }
}
