import { adviceOnExpiry, describeExpiry } from '@bellwether/basics';
import type { CertificateExpiry, NodeView } from '../reports/node-view.ts';
import type { ServerAnswer } from '../server-answer.ts';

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

/** @param node its name in a message */
export function expiryProblems(node: string, view: NodeView | undefined) {
  if (view?.expiring !== undefined) {
    return view.expiring.filter(isProblem).map((each) => ({
      what: `${node}: ${describeExpiry(each, each.daysLeft)}`,
      advice: adviceOnExpiry(each.use),
    }));
  }
  // Older releases report a number only.
  const days = view?.certificateDaysLeft ?? Infinity;
  if (days >= CERTIFICATE_DAYS_MIN) return [];
  const what =
    days < 0 ? 'has an expired certificate' : `has a certificate that expires in ${days} days`;
  return [{ what: `${node} ${what}`, advice: 'renew the certificate; the log names its file' }];
}

export function keyFileProblems(node: string, view: NodeView | undefined) {
  if (view?.keyFault === undefined) return [];
  return [
    { what: `${node} has TLS files that would not work after a restart`, advice: view.keyFault },
  ];
}

/** A node's open connections outlast its certificates, but not its restart. */
export function certificateObstacle(node: string, view: NodeView | undefined) {
  const expiring = view?.expiring?.filter(({ use, daysLeft }) => use !== 'trusted' && daysLeft < 0);
  const expired = view && expiring ? expiryProblems(node, { ...view, expiring }) : [];
  const [problem] = [...keyFileProblems(node, view), ...expired];
  return problem && { reason: problem.what, advice: problem.advice };
}

/** Notes on expiries within 30 days that are not yet problems, without duplicates across nodes. */
export function expiryNotes(answers: readonly ServerAnswer[]): readonly string[] {
  const all = answers
    .flatMap(({ view }) => view?.expiring ?? [])
    .filter((each) => !isProblem(each));
  return [...new Set(all.map((each) => describeExpiry(each, each.daysLeft)))];
}
