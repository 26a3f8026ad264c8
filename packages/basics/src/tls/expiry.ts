import type { X509Certificate } from 'node:crypto';
import { realTime } from '../real-time.ts';
import { describeNames } from './certificate-names.ts';
import { endMsOf, startMsOf } from './chain.ts';
import { readRevocationList } from './revocation-list.ts';
import { subjectOf } from './subject.ts';

const DAY_MS = 86_400_000;

/** The log announces an expiry when this many days are left. */
const NOTICE_DAYS = [30, 14, 7, 1, 0] as const;
const OVERDUE_DAYS = 14;
const OVERDUE_SHARE = 1 / 4;
const CHECK_EVERY_MS = 1_000;

/** A certificate or revocation list in use, with its validity period. */
export interface DatedCertificate {
  /**
   * - own: presented to others, or a CA in its chain.
   * - trusted: others are verified against it.
   * - client: a client has connected with it.
   */
  readonly use: 'own' | 'trusted' | 'revocationList' | 'client';
  /** In Java's format. For a revocation list, its issuer. */
  readonly subject: string;
  /** Its source: a file, an option of the library, or a client's address. */
  readonly file: string;
  /** In ms since 1970. */
  readonly startMs?: number;
  readonly endMs: number;
}

export interface ExpiryNotice {
  readonly level: 'warn' | 'error';
  readonly file: string;
  readonly what: string;
  readonly advice: string;
  /** The whole notice as one line. */
  readonly text: string;
}

export function datedCertificate(
  use: DatedCertificate['use'],
  certificate: X509Certificate,
  file: string,
): DatedCertificate {
  // Some issuers leave the subject empty, and state only alternative names.
  const subject = subjectOf(certificate.raw) || describeNames(certificate);
  return { use, file, subject, startMs: startMsOf(certificate), endMs: endMsOf(certificate) };
}

/** @returns none for a list that does not expire */
export function datedList(text: string, file: string): readonly DatedCertificate[] {
  const { issuer: subject, startMs, endMs } = readRevocationList(text);
  return endMs === Infinity ? [] : [{ use: 'revocationList', file, subject, startMs, endMs }];
}

/** Whole days until expiry, rounded down; negative after expiry. */
export function daysLeft({ endMs }: DatedCertificate, nowMs: number): number {
  return Math.floor((endMs - nowMs) / DAY_MS);
}

/**
 * The time at which renewal is overdue: 14 days before expiry, but not before the last quarter of
 * the lifetime. Revocation lists and client certificates are often issued for days or hours.
 */
export function overdueMs({ startMs = -Infinity, endMs }: DatedCertificate): number {
  return endMs - Math.min(OVERDUE_DAYS * DAY_MS, (endMs - startMs) * OVERDUE_SHARE);
}

/**
 * Log messages for upcoming expiries: at 30, 14, 7 and 1 days before, and on expiry.
 *
 * @param sinceMs time of the last call; 0 for the first, so that startup reports the current state
 */
export function expiryNotices(
  certificates: readonly DatedCertificate[],
  sinceMs: number,
  nowMs: number,
): readonly ExpiryNotice[] {
  return certificates
    .filter((each) => noticeTimesOf(each).some((atMs) => sinceMs < atMs && atMs <= nowMs))
    .map((each) => noticeOf(each, nowMs));
}

function noticeTimesOf(certificate: DatedCertificate): readonly number[] {
  // The client may have another certificate by then; the handshake reports one that has expired.
  if (certificate.use === 'client') return [overdueMs(certificate)];
  const times = NOTICE_DAYS.map((days) => certificate.endMs - days * DAY_MS);
  return certificate.use === 'revocationList' ? [...times, overdueMs(certificate)] : times;
}

const KINDS = {
  own: 'certificate',
  trusted: 'trusted certificate',
  revocationList: 'revocation list',
  client: 'client certificate',
} as const;

/** "the revocation list of CN=CA expires in 3 days" */
export function describeExpiry(
  { use, subject }: Pick<DatedCertificate, 'use' | 'subject'>,
  days: number,
): string {
  const span = ['less than a day', '1 day'][days] ?? `${days} days`;
  return `the ${KINDS[use]} of ${subject} ${days < 0 ? 'has expired' : `expires in ${span}`}`;
}

function noticeOf(certificate: DatedCertificate, nowMs: number): ExpiryNotice {
  const { use, file, endMs } = certificate;
  const isOver = endMs <= nowMs;
  const end = new Date(endMs).toISOString().slice(0, 16).replace('T', ' ');
  const what = `${describeExpiry(certificate, isOver ? -1 : daysLeft(certificate, nowMs))} (${end} UTC)`;
  const advice = adviceOnExpiry(use);
  return {
    level: isOver ? 'error' : 'warn',
    file,
    what,
    advice,
    text: `${file}: ${what}: ${advice}`,
  };
}

export function adviceOnExpiry(use: DatedCertificate['use']): string {
  if (use === 'client') return 'give that client a renewed certificate';
  if (use !== 'revocationList') return 'replace the file with a renewed one; no restart is needed';
  return "replace the file with the CA's current list; with an expired list, every certificate of that CA is refused";
}

/**
 * Announces expiries while a node runs. A certificate that arrives later, through a renewal, is
 * announced at once only if it is itself overdue.
 *
 * @returns a function that ends the watch
 */
export function watchExpiry(
  inUse: () => readonly DatedCertificate[],
  onNotice: (notice: ExpiryNotice) => void,
): () => void {
  const keyOf = ({ use, subject, endMs }: DatedCertificate): string => `${use} ${subject} ${endMs}`;
  let known = new Set<string>();
  let checkedMs = 0;
  const check = (): void => {
    const nowMs = realTime.wallMs();
    const all = inUse();
    for (const each of all) {
      const isLate = !known.has(keyOf(each)) && overdueMs(each) <= nowMs;
      for (const notice of expiryNotices([each], isLate ? 0 : checkedMs, nowMs)) onNotice(notice);
    }
    known = new Set(all.map(keyOf));
    checkedMs = nowMs;
  };
  check();
  const timer = realTime.setInterval(check, CHECK_EVERY_MS).unref();
  return () => realTime.clearTimeout(timer);
}
