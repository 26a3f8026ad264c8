/*
 * Requests to a cron job's scheduler, in `/apps/APP/candidates/controls/NAME`. They have their own
 * znode because only the holder of the job's lock may write the job's. Below `candidates`, servers
 * of every release accept writes at their memory quota.
 */
import { type CallOptions, NO_OPTIONS } from '@bellwether/basics';
import { type Client, isClientError, nameOf, parentOf } from '@bellwether/client';
import { retry, withDeadline } from '@bellwether/client/internal';
import { decodeKnown } from '../app-format.ts';

export interface CronControl {
  readonly format: 1;
  readonly isPaused: boolean;
  /** Cleared together with the next claim of a run. */
  readonly isRequested: boolean;
  /** Rises with each request, so that a caller whose reply was lost does not ask twice. */
  readonly requests: number;
}

export interface VersionedControl {
  readonly control: CronControl;
  /** Undefined if the znode does not exist. */
  readonly version: number | undefined;
}

const NO_CONTROL: CronControl = { format: 1, isPaused: false, isRequested: false, requests: 0 };

/** @param jobPath such as `/apps/shop/crons/report`, as in all functions here */
export function cronControlPath(jobPath: string): string {
  return `${parentOf(parentOf(jobPath))}/candidates/controls/${nameOf(jobPath)}`;
}

/** @throws ClusterError newerFormat */
export async function readCronControl(
  client: Client,
  jobPath: string,
  options: Parameters<Client['getData']>[1],
): Promise<VersionedControl> {
  const path = cronControlPath(jobPath);
  try {
    const { data, stat } = await client.getData(path, options);
    const stored = decodeKnown<CronControl>(path, data, ({ format }) => format === 1);
    return { control: { ...NO_CONTROL, ...stored }, version: stat.version };
  } catch (error) {
    if (isClientError(error, 'noNode')) return { control: NO_CONTROL, version: undefined };
    throw error;
  }
}

/** Requests a run, also of a paused job. Requests that wait together result in one run. */
export function runCronNow(client: Client, jobPath: string, options?: CallOptions): Promise<void> {
  let requests: number | undefined;
  const request = (control: CronControl): CronControl | undefined => {
    requests ??= control.requests + 1;
    return control.requests < requests ? { ...control, requests, isRequested: true } : undefined;
  };
  return change(client, jobPath, request, options);
}

/** No tick is claimed after this has resolved. */
export function pauseCron(client: Client, jobPath: string, options?: CallOptions): Promise<void> {
  return change(client, jobPath, (control) => ({ ...control, isPaused: true }), options);
}

export function resumeCron(client: Client, jobPath: string, options?: CallOptions): Promise<void> {
  return change(client, jobPath, (control) => ({ ...control, isPaused: false }), options);
}

function change(
  client: Client,
  jobPath: string,
  edit: (control: CronControl) => CronControl | undefined,
  options: CallOptions = NO_OPTIONS,
): Promise<void> {
  const path = cronControlPath(jobPath);
  const attempt = async (signal: AbortSignal): Promise<void> => {
    for (;;) {
      await client.sync(path, { signal });
      const { control, version } = await readCronControl(client, jobPath, { signal });
      const next = edit(control);
      if (next === undefined) return;
      if (version === undefined) await client.ensurePath(path, { signal });
      try {
        await client.setData(path, JSON.stringify(next), { version: version ?? 0, signal });
        return;
      } catch (error) {
        if (!isClientError(error, 'badVersion', 'noNode')) throw error;
      }
    }
  };
  return withDeadline(client.runtime, options, (signal) =>
    retry(client, () => attempt(signal), signal),
  );
}
