import { realTime } from '@bellwether/basics';
import { Alarm, pause, withDeadline } from '@bellwether/client/internal';
import { encodeName } from './app-znodes.ts';
import type { AppContext } from './context.ts';
import { RELEASE_MS_MAX } from './limits.ts';

/** Replicas that are stopped together have said so within this time. */
const ANNOUNCE_MS = 150;

/**
 * Keeps replicas that close together in the cluster until all have finished their work. Those with
 * disks may keep their votes, so the idle ones would otherwise take the majority from a busy one.
 *
 * Call it when the drain begins, and the returned function when it has ended. That never rejects.
 */
export function beginJointDrain(
  { client, root, replica }: AppContext,
  deadlineMs: number,
): () => Promise<void> {
  const parent = `${root}/candidates/draining`;
  const path = `${parent}/${encodeName(replica.id)}`;
  const brief = { timeoutMs: RELEASE_MS_MAX };
  const othersKnownMs = realTime.nowMs() + ANNOUNCE_MS;
  // In one round trip. The parents usually exist.
  const announced = Promise.allSettled([
    client.create(`${root}/candidates`, '', brief),
    client.create(parent, '', brief),
    client.create(path, '', { ...brief, kind: 'ephemeral' }),
  ]);
  const alarm = new Alarm();
  const untilAllDone = async (signal: AbortSignal): Promise<void> => {
    const [, , own] = await announced;
    const withdrawn = client.delete(path, brief).catch(() => undefined);
    if (own.status === 'rejected') return;
    await Promise.all([
      withdrawn,
      pause(client, signal, Math.max(0, othersKnownMs - realTime.nowMs())),
    ]);
    const options = { ...alarm.watch, ...brief, signal };
    while ((await client.getChildren(parent, options)).children.length > 0)
      await alarm.wait(signal);
  };
  return async () => {
    const timeoutMs = deadlineMs - realTime.nowMs();
    await withDeadline(client.runtime, { timeoutMs }, untilAllDone).catch(() => undefined);
    alarm.close();
  };
}
