/* The steps that several changes of a queue share. */
import { encodeName } from '../app-znodes.ts';
import { entryName, factsOf, type ItemFacts, type ItemFolder } from './layout.ts';
import type { Step } from './queue-store.ts';

export const EPHEMERAL = { kind: 'ephemeral' } as const;
const SEQUENTIAL = { sequential: true } as const;

export const keyPath = (key: string): string => `keys/${encodeName(key)}`;

/** Adds an entry after the others of its priority. */
export function append(facts: ItemFacts, data: Uint8Array): Step {
  return { op: 'create', path: `entries/${entryName(facts)}`, data, options: SEQUENTIAL };
}

export function forgetKey(key: string | undefined): Step[] {
  return key === undefined ? [] : [{ op: 'delete', path: keyPath(key), isOptional: true }];
}

/** Makes `steps` fail if a consumer holds this entry. */
export function unlessTaken(name: string, steps: readonly Step[]): Step[] {
  const path = `taken/${name}`;
  return [{ op: 'create', path, options: EPHEMERAL }, ...steps, { op: 'delete', path }];
}

/** Deletes an item that does not run, and its key. */
export function discard(folder: ItemFolder, name: string): Step[] {
  const { key, replaces } = factsOf(name);
  const steps: Step[] = [
    ...forgetKey(replaces === undefined ? key : undefined),
    { op: 'delete', path: `${folder}/${name}` },
  ];
  return folder === 'entries' ? unlessTaken(name, steps) : steps;
}
