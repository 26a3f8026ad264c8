import type { Thrown } from '../thrown.ts';
import type { Calls } from './calls.ts';

export interface Request {
  readonly name: keyof Calls;
  readonly args: readonly unknown[];
}

/** One for each request, in order. An error would lose its class and code on the way. */
export type Reply =
  | { readonly thrown: Thrown }
  /** `error` belongs to a value that is a failed outcome. */
  | { readonly value: unknown; readonly error?: Thrown };
