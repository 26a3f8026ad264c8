import type { NoAnswerCode } from '../no-answer.ts';
import type { StartingCode } from '../reports/node-view.ts';

const TEXTS = {
  catchingUp: 'it is catching up',
  diskFull: 'its disk is full',
  repairBlocked: 'it cannot repair itself',
  otherHistory: 'it has another history',
  portInUse: 'its client port is in use',
  notOpen: 'its replica is not open',
  notOpened: 'it runs without opening it',
  notMember: 'not a member of the cluster',
} as const;

export type ReasonCode = keyof typeof TEXTS | NoAnswerCode | StartingCode;

/** Why a node, or its replica of a group, does not serve. Decisions read only the code. */
export interface Reason {
  /** For people; null if there is no reason, or none is known. */
  readonly reason: string | null;
  /** Absent without a reason. */
  readonly reasonCode?: ReasonCode;
}

export const NO_REASON: Reason = { reason: null };

export const because = (code: keyof typeof TEXTS): Reason => ({
  reason: TEXTS[code],
  reasonCode: code,
});

/** True if a node that does not answer has probably stopped, or is cut off. */
export const isAbsent = ({ reasonCode = 'timeout' }: Reason): boolean =>
  ['refused', 'closed', 'timeout', 'unreachable'].includes(reasonCode);

/** The reason alone, without the other fields of its node. */
export const reasonOf = ({ reason, reasonCode }: Reason): Reason =>
  reasonCode === undefined ? { reason } : { reason, reasonCode };
