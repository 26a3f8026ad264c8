/*
 * The znode `/apps/NAME` holds `{"format":1}`, the version of everything below it. Without that field
 * the version is 1. A later version may be written only when every replica reads it.
 */
import { ClusterError } from '@bellwether/cluster';
import { APPS_PATH, decodeRecord } from './app-znodes.ts';

export const APP_FORMAT = 1;

const ROOT_PATH = new RegExp(`^${APPS_PATH}/[^/]+$`);

/** Ignores all znodes except an application's root. @throws ClusterError newerFormat */
export function checkAppFormat({
  path,
  data,
}: {
  readonly path: string;
  readonly data: Uint8Array | null | undefined;
}): void {
  if (!data || !ROOT_PATH.test(path)) return;
  const { format = 1 } = decodeRecord<{ format: unknown }>(Buffer.from(data)) ?? {};
  if (format === APP_FORMAT) return;
  const found = typeof format === 'number' ? `format ${format}` : 'an unknown format';
  const known = `this version of Bellwether reads format ${APP_FORMAT}`;
  throw new ClusterError(
    'newerFormat',
    `the data in ${path} has ${found}, but ${known}: upgrade it`,
  );
}

/** @param reset how to discard the data */
export function unknownData(what: string, reset: string): ClusterError {
  const message = `${what} holds data of an unknown format: upgrade Bellwether, or ${reset}`;
  return new ClusterError('newerFormat', message);
}

/**
 * Decodes a record whose loss could repeat work. Returns undefined only for an empty znode.
 *
 * @throws ClusterError newerFormat
 */
export function decodeKnown<Fields>(
  path: string,
  data: Buffer,
  isKnown: (record: Partial<Fields>) => boolean,
): Fields | undefined {
  if (data.length === 0) return undefined;
  const record = decodeRecord<Fields>(data);
  if (record !== undefined && isKnown(record)) return record as Fields;
  throw unknownData(path, 'empty that znode to start afresh');
}
