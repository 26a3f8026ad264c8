import type { Inspection } from '../server/reports/inspection.ts';
import type { Reader } from '../server/reports/visible-paths.ts';

/** Values as they go out in JSON. */
export type Json =
  string | number | boolean | null | readonly Json[] | { readonly [key: string]: Json };

/** What a command tells besides its name. */
export type JsonFields = Readonly<Record<string, Json>>;

/** A command of the admin server; the first of its names is the one that it is listed under. */
export interface AdminCommand {
  readonly names: readonly [string, ...string[]];
  /** serving: only while this node serves requests, as in ZooKeeper. */
  readonly when: 'always' | 'serving';
  /** paths: it shows names of znodes. change: it resets counters or sets a value. */
  readonly kind?: 'paths' | 'change';
  readonly run: (inspection: Inspection, query: URLSearchParams, reader: Reader) => JsonFields;
}
