import { describeExpiry } from '@bellwether/basics';
import type { CertificateExpiry, NodeView } from '../reports/node-view.ts';
import type { ServerAnswer } from '../server-answer.ts';
import type { Finding, Subject } from './problem.ts';

/** A certificate of the node is a problem when fewer days are left. */
const CERTIFICATE_DAYS_MIN = 14;

/**
 * A client's certificate is not a cluster problem, nor is a short-lived revocation list that is
 * renewed in time.
 */
function isProblem({ use, daysLeft, isOverdue }: CertificateExpiry): boolean {
  if (use === 'client') return false;
  return use === 'revocationList' ? isOverdue : daysLeft < CERTIFICATE_DAYS_MIN;
}

export function expiryProblems(node: Subject, view: NodeView | undefined): readonly Finding[] {
  // Older releases report a number only.
  const daysLeft = view?.certificateDaysLeft ?? Infinity;
  const expiries =
    view?.expiring?.filter(isProblem) ?? (daysLeft < CERTIFICATE_DAYS_MIN ? [{ daysLeft }] : []);
  return expiries.map((expiry) => ({
    code: expiry.daysLeft < 0 ? 'certificateExpired' : 'certificateExpiring',
    ...node,
    ...expiry,
  }));
}

export function keyFileProblems(node: Subject, view: NodeView | undefined): readonly Finding[] {
  const detail = view?.keyFault;
  return detail === undefined ? [] : [{ code: 'keyFilesFaulty', ...node, detail }];
}

/** A node's open connections outlast its certificates, but not its restart. */
export function restartProblem(node: Subject, view: NodeView | undefined): Finding | undefined {
  const expiring = view?.expiring?.filter(({ use, daysLeft }) => use !== 'trusted' && daysLeft < 0);
  const expired = view && expiring ? expiryProblems(node, { ...view, expiring }) : [];
  return [...keyFileProblems(node, view), ...expired][0];
}

/** Notes on expiries within 30 days that are not yet problems, without duplicates across nodes. */
export function expiryNotes(answers: readonly ServerAnswer[]): readonly string[] {
  const all = answers
    .flatMap(({ view }) => view?.expiring ?? [])
    .filter((each) => !isProblem(each));
  return [...new Set(all.map((each) => describeExpiry(each, each.daysLeft)))];
}
