import { realTime } from '@bellwether/basics';
import { isClientError } from '@bellwether/client';
import { Alarm, pause, withDeadline } from '@bellwether/client/internal';
import { decodeRecord, encodeName } from './app-znodes.ts';
import type { AppContext } from './context.ts';
import { RELEASE_MS_MAX } from './limits.ts';

/** Replicas that are stopped together have said so within this time. */
const ANNOUNCE_MS = 150;
/** A replica that stays has said within this time that it is busy. */
const ANSWER_MS = 500;

const BRIEF = { timeoutMs: RELEASE_MS_MAX };

/** The data of the znode `draining`. Earlier releases leave it empty. */
interface DrainEnd {
  readonly format: 1;
  /** By the application's time. */
  readonly untilMs: number;
}

const drainingPath = (root: string): string => `${root}/candidates/draining`;

/**
 * Asks the replicas that close to keep their votes in the cluster. Resolves with the function that
 * withdraws the request, and with whether it is known to have been stored. Neither rejects.
 */
export async function announceWork({ client, root }: AppContext, name: string) {
  const path = `${drainingPath(root)}/${encodeName(name)}`;
  // In one round trip. The parents usually exist.
  const [, , own] = await Promise.allSettled([
    client.create(`${root}/candidates`, '', BRIEF),
    client.create(drainingPath(root), '', BRIEF),
    client.create(path, '', { ...BRIEF, kind: 'ephemeral' }),
  ]);
  const withdraw = () => client.delete(path, BRIEF).catch(() => undefined);
  return { isStored: own.status === 'fulfilled', withdraw };
}

/** Tells the others until when this replica waits for them. */
async function storeDrainEnd({ client, root, wallMs }: AppContext, endMs: number): Promise<void> {
  const end: DrainEnd = { format: 1, untilMs: Math.round(wallMs() + endMs - realTime.nowMs()) };
  await client.setData(drainingPath(root), JSON.stringify(end), BRIEF).catch(() => undefined);
}

/** When the latest replica to close stops waiting. Never rejects. */
export async function readDrainEnd({ client, root, wallMs }: AppContext): Promise<number> {
  try {
    const { data } = await client.getData(drainingPath(root), BRIEF);
    const end = decodeRecord<DrainEnd>(data);
    if (end === undefined) return -Infinity;
    return end.format === 1 ? realTime.nowMs() + end.untilMs! - wallMs() : Infinity;
  } catch (error) {
    return isClientError(error, 'noNode') ? -Infinity : Infinity;
  }
}

/**
 * Keeps a replica that closes in the cluster until the others have finished their work: those that
 * close with it, and those that it leaves without a majority (see `WindDown`). Replicas with disks
 * may keep their votes, so an idle one would otherwise take the majority from a busy one.
 *
 * Call it when the drain begins, and the returned function when this replica has left the members.
 * That never rejects.
 *
 * @param stayingMin the number of replicas that a majority needs
 */
export function beginJointDrain(
  context: AppContext,
  deadlineMs: number,
  stayingMin: number,
): () => Promise<void> {
  const { client, root, replica } = context;
  const othersKnownMs = realTime.nowMs() + ANNOUNCE_MS;
  const announced = announceWork(context, replica.id);
  void storeDrainEnd(context, deadlineMs);
  const alarm = new Alarm();
  const untilNoneBusy = async (signal: AbortSignal): Promise<void> => {
    const options = { ...alarm.watch, ...BRIEF, signal };
    while ((await client.getChildren(drainingPath(root), options)).children.length > 0)
      await alarm.wait(signal);
  };
  const untilAllDone = async (signal: AbortSignal): Promise<void> => {
    const { isStored, withdraw } = await announced;
    const withdrawn = withdraw();
    if (!isStored) return;
    await Promise.all([
      withdrawn,
      pause(client, signal, Math.max(0, othersKnownMs - realTime.nowMs())),
    ]);
    await untilNoneBusy(signal);
    const { children } = await client.getChildren(`${root}/members`, { ...BRIEF, signal });
    if (children.length === 0 || children.length >= stayingMin) return;
    await pause(client, signal, ANSWER_MS);
    await untilNoneBusy(signal);
  };
  return async () => {
    const timeoutMs = deadlineMs - realTime.nowMs();
    await withDeadline(client.runtime, { timeoutMs }, untilAllDone).catch(() => undefined);
    alarm.close();
  };
}
