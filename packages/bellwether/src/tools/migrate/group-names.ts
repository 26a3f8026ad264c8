import { DataError } from '../../common/data-error.ts';

const NAMES_SHOWN = 10;

/** `kafka, solr`, shortened if there are many. */
export function someNames(names: readonly string[]): string {
  const shown = names.slice(0, NAMES_SHOWN).join(', ');
  return names.length > NAMES_SHOWN ? `${shown} and ${names.length - NAMES_SHOWN} more` : shown;
}

/** @param place a file, a directory or a cluster */
export function missingGroup(place: string, name: string, names: readonly string[]): DataError {
  const present = someNames(names) || 'no named groups';
  return new DataError(`${place} does not have group ${name}; it has ${present}`);
}
