/* The history of a singleton or a cron scheduler. */
import { decodeRecord } from '../app-znodes.ts';
import type { ReplicaIdentity } from '../context.ts';
import type { Suspicion } from '../crashes/decision.ts';
import { type RoleFigures, roleFigures } from './job-figures.ts';

/** The JSON at `roleRecordPath`. Only a holder of the role's lock writes it. */
export interface RoleRecord extends RoleFigures {
  readonly format: 1;
  /** Stored before the work starts, and removed when it has stopped. */
  readonly holder?: { readonly replica: ReplicaIdentity; readonly startedMs: number } | undefined;
  readonly suspicion?: Suspicion | undefined;
}

/** Data that cannot be read counts as no history: it must not keep the work from running. */
export function decodeRoleRecord(data: Buffer | undefined): RoleRecord {
  const { format, holder, suspicion } = decodeRecord<RoleRecord>(data) ?? {};
  const { count, startedMs, noticedMs, trialMs } = suspicion ?? {};
  const hasHolder = typeof holder?.replica?.id === 'string' && Number.isFinite(holder.startedMs);
  const hasSuspicion = [count, startedMs, noticedMs, trialMs].every(Number.isFinite);
  return {
    format: 1,
    ...roleFigures(data),
    holder: format === 1 && hasHolder ? holder : undefined,
    suspicion: format === 1 && hasSuspicion ? suspicion : undefined,
  };
}
