import type { X509Certificate } from 'node:crypto';
import { datedCertificate, type DatedCertificate, overdueMs } from '@bellwether/basics';

/** Each becomes a series of a metric. */
const SUBJECTS_MAX = 100;

/**
 * The certificates with which clients have connected although their renewal was overdue. A subject
 * is forgotten when it connects with a renewed certificate, or when that certificate has expired:
 * the client may be gone, and the log reports a refused handshake.
 */
export class OverdueClients {
  readonly #bySubject = new Map<string, DatedCertificate>();

  get certificates(): readonly DatedCertificate[] {
    const nowMs = Date.now();
    for (const [subject, { endMs }] of this.#bySubject) {
      if (endMs <= nowMs) this.#bySubject.delete(subject);
    }
    return [...this.#bySubject.values()];
  }

  onConnected(certificate: X509Certificate, address: string): void {
    const dated = datedCertificate('client', certificate, address);
    this.#bySubject.delete(dated.subject);
    if (overdueMs(dated) > Date.now() || this.#bySubject.size >= SUBJECTS_MAX) return;
    this.#bySubject.set(dated.subject, dated);
  }
}
