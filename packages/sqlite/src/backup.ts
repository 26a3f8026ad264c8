import { createReadStream, statSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { ClusterError, isClusterError, type CallOptions } from '@bellwether/cluster';
import {
  ARCHIVE_LIMITS,
  type CallLink,
  checkPath,
  chunksOf,
  factsOf,
  type FileCalls,
  followLinks,
  freeBytes,
  historyTag,
  type IncomingCall,
  isRegular,
  isStreamOn,
  OWN_CALLS,
  succeeds,
  targetOf,
  withMount,
  writeNewFile,
  writeOutput,
} from '@bellwether/cluster/internal';
import { readTag, writeTag } from './files/history-tag.ts';
import { makeStandalone } from './files/standalone.ts';
import { JOURNAL_SUFFIXES, removeJournals } from './files/journals.ts';
import type { OpenState } from './machine/open-state.ts';
import type { Reply, Request } from './remote/messages.ts';
import { chunksUntil, inSteps, readCurrent, type Replica } from './replica.ts';

/** The copy, and twice its rows. As much again stays free for the log and the database. */
const STAGED_SIZES = 6;

/** The files being written. Two backups to one file would share a temporary file. */
const targets = new Set<string>();
/** A database's backups use its room in the data directory in turn. */
const lastStaged = new WeakMap<object, Promise<void>>();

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
      const directories = [dataDir, resolve(dataLogDir ?? dataDir)];
      return await withMount(file, signal, (files) =>
        withTarget(files, file, directories, (target) =>
          copyTo(target, replica, { signal, timeoutMs, files }),
        ),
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
    withTarget(OWN_CALLS, file, [], async (target) => {
      const verify = async (): Promise<void> => {
        signal.throwIfAborted();
        await removePlaceholder(OWN_CALLS, target);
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
  files: FileCalls,
  file: string,
  directories: readonly string[],
  write: (target: string) => Promise<number>,
): Promise<{ index: number; bytes: number }> {
  checkPath('the file', file);
  const target = await targetOf(files, resolve(file));
  await checkTarget(files, file, target, directories);
  if (targets.has(target)) refuse(file, 'another backup is writing it. Wait for that one');
  targets.add(target);
  const index = await write(target).finally(() => targets.delete(target));
  return { index, bytes: (await factsOf(files, target))!.size };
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

function refuse(file: string, why: string): never {
  throw new ClusterError('BAD_OPTIONS', `cannot write the backup ${file}: ${why}`);
}

async function checkTarget(
  files: FileCalls,
  file: string,
  target: string,
  directories: readonly string[],
): Promise<void> {
  const inside = directories.find((it) => `${target}${sep}`.startsWith(followLinks(it) + sep));
  if (inside !== undefined)
    refuse(file, `it is in the data directory ${inside}. Choose another place`);
  const facts = await factsOf(files, target);
  if ((await isStreamOn(files, file)) || (facts !== undefined && !isRegular(facts))) {
    refuse(file, 'it is not a regular file. Name a file');
  }
  for (const journal of JOURNAL_SUFFIXES.map((suffix) => target + suffix)) {
    if (((await factsOf(files, journal))?.size ?? 0) === 0) continue;
    refuse(
      file,
      `SQLite would apply ${journal} to it. Close that database, or choose another name`,
    );
  }
}

interface CopyOptions {
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
  readonly files?: FileCalls;
}

/** @returns the index of the state that was copied */
async function copyTo(
  target: string,
  replica: Replica,
  { signal, timeoutMs, files = OWN_CALLS }: CopyOptions,
): Promise<number> {
  const dataDir = dataDirOf(replica);
  const isElsewhere = (await deviceOf(files, target)) !== statSync(dataDir).dev;
  const pin = async (state: OpenState) => {
    const index = state.writer.appliedIndex;
    return { store: state.store, index, snapshot: await state.beginSnapshot() };
  };
  const { store, index, snapshot } = await readCurrent(replica, pin, { signal, timeoutMs });
  const finish = async (copy: string, calls = OWN_CALLS): Promise<void> => {
    store.endSnapshot(snapshot);
    await removeJournals(copy, calls);
    await makeStandalone(copy, calls);
    const groupId = Number(basename(replica.machine.directory)) || undefined;
    const tag = historyTag({ dataDir, groupId, identity: replica.cluster.status.history?.id });
    if (tag !== undefined) await writeTag(copy, tag, calls);
  };
  const write = (chunks: AsyncIterable<Uint8Array>, onWritten?: typeof finish) => {
    const verify = async (copy: string): Promise<void> => {
      await onWritten?.(copy, isElsewhere ? files : OWN_CALLS);
      signal.throwIfAborted();
      await removePlaceholder(files, target);
    };
    return writeOutput(target, chunksUntil(signal, chunks), { readTag, verify, dataDir, files });
  };
  try {
    // Compacting on another file system is the second choice: it may be remote, or lack the room.
    if (isElsewhere && files !== OWN_CALLS && freeBytes(dataDir) > STAGED_SIZES * snapshot.bytes) {
      await withStagedFile(replica, async (staged) => {
        await writeNewFile(staged, chunksUntil(signal, snapshot.chunks()));
        await finish(staged);
        await write(chunksOf(OWN_CALLS, staged));
      });
    } else await write(snapshot.chunks(), finish);
    return index;
  } finally {
    store.endSnapshot(snapshot);
  }
}

async function deviceOf(files: FileCalls, path: string): Promise<number | undefined> {
  const facts = await factsOf(files, path);
  return facts?.dev ?? (path === dirname(path) ? undefined : deviceOf(files, dirname(path)));
}

/** The next backup deletes what a crash has left here, and so does the removal of the group. */
async function withStagedFile({ machine }: Replica, use: (file: string) => Promise<void>) {
  const folder = `${machine.directory}.staged`;
  const remove = (): Promise<void> => rm(folder, { recursive: true, force: true });
  const run = async (): Promise<void> => {
    await remove();
    await mkdir(folder, { mode: 0o700 });
    await use(join(folder, 'backup.db')).finally(remove);
  };
  const done = (lastStaged.get(machine) ?? Promise.resolve()).then(run, run);
  lastStaged.set(machine, done);
  await done;
}

/** An empty file, as from `mktemp`, would be filled in place, which is not atomic. */
async function removePlaceholder(files: FileCalls, target: string): Promise<void> {
  const facts = await factsOf(files, target);
  if (facts?.size !== 0 || facts.uid !== (process.getuid?.() ?? facts.uid)) return;
  // A mount point, or a file in a read-only directory, can only be filled in place.
  await succeeds(files.call('rm', target));
}
