/* The calls of a script to a database. They belong to version 1 of the scripts' protocol. */
import type { ReadConsistency } from '@bellwether/cluster';
import type { ImportStep } from '../machine/commands.ts';
import type { BoundStatement } from '../sql/command-codec.ts';
import type { Counters } from '../sql/counters.ts';
import type { Step } from '../sql/rehearsal.ts';
import type { Thrown } from '../thrown.ts';
import type { TimeLimits } from '../types.ts';

export interface ReadRequest extends BoundStatement {
  readonly type: 'get' | 'execute';
  readonly consistency: ReadConsistency | undefined;
  /** The highest index that the script has seen. Not even a stale read may be older. */
  readonly seen: number;
  readonly limits?: TimeLimits;
}

interface Fenced {
  /** For a write within a lock or a job: the time for which that is certain to last. */
  readonly validForMs?: number;
}

export type SessionRequest =
  | {
      readonly type: 'begin';
      readonly limits: TimeLimits;
      readonly timeoutMs: number | undefined;
      readonly counters?: Counters | undefined;
    }
  | { readonly type: 'steps'; readonly id: string; readonly steps: readonly Step[] }
  | { readonly type: 'extend'; readonly id: string; readonly timeoutMs: number }
  /** Only 'abandon' and 'alive' may overlap with steps. */
  | ({ readonly type: 'commit' | 'rollback' | 'abandon' | 'alive'; readonly id: string } & Fenced);

/** The answer to 'begin'. */
export interface Begun {
  readonly id: string;
  readonly timeMs: number;
  readonly timeoutMs: number;
  /** True if the program has chosen no limit. Without this field, `timeoutMs` counts all time. */
  readonly isDefaultLimit?: boolean;
}

export type Request =
  | ReadRequest
  | SessionRequest
  /** The bytes are those of `callCodec`. */
  | (Fenced & {
      readonly type: 'write';
      readonly command: Uint8Array;
      readonly limits?: TimeLimits;
      readonly counters?: Counters;
    })
  /** Answered with a `Change` once there is one after this index. */
  | { readonly type: 'change'; readonly after: number }
  | { readonly type: 'load'; readonly step: ImportStep }
  /** Flushes this queue's rows. Without one, it only shows that the replica has a relay. */
  | { readonly type: 'outbox'; readonly queue?: string }
  | { readonly type: 'index' | 'backup' };

export interface Reply {
  /** The replica has applied the log up to here. */
  readonly index: number;
  readonly value?: unknown;
  /** Those that a write has set. Releases up to 0.4.0 neither send nor read any `counters`. */
  readonly counters?: Partial<Counters> | undefined;
  readonly thrown?: Thrown;
}
