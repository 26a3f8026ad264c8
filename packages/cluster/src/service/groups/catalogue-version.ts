/*
 * Every command and snapshot of the catalogue is a JSON object with the field `format`. An object
 * without it is of format 1, and the releases that write none ignore the field.
 *
 * A later format may be written only when every member reads it.
 */
import { ClusterError } from '../../shared/errors.ts';

const CATALOGUE_FORMAT = 1;

export const withFormat = <T extends object>(value: T): T => ({
  format: CATALOGUE_FORMAT,
  ...value,
});

/** Removes the format's number. Throws ClusterError newerFormat if it is not a known one. */
export function withoutFormat<T extends object>(stored: T): T {
  const { format = 1, ...value } = stored as { readonly format?: unknown };
  if (format === CATALOGUE_FORMAT) return value as T;
  const found = `the catalogue of groups has format ${JSON.stringify(format)}`;
  const known = `this version of Bellwether reads format ${CATALOGUE_FORMAT}`;
  throw new ClusterError('newerFormat', `${found}, but ${known}: upgrade this node`);
}
