import type { CertificateReport } from '../reports/node-report.ts';
import type { Metric, Sample } from './metric.ts';

type LabelsOf = (certificate: CertificateReport) => Readonly<Record<string, string>> | undefined;

/**
 * Three metrics, because revocation lists and client certificates need different alert thresholds.
 */
export const CERTIFICATE_METRICS: readonly Metric[] = [
  expiryMetric(
    'bellwether_certificate_expires_in_seconds',
    "time until a certificate expires: the node's own, or a trusted one",
    ({ use, subject, file }) =>
      use === 'own' || use === 'trusted' ? { use, subject, file } : undefined,
  ),
  expiryMetric(
    'bellwether_revocation_list_expires_in_seconds',
    'time until a revocation list expires',
    ({ use, subject, file }) => (use === 'revocationList' ? { issuer: subject, file } : undefined),
  ),
  expiryMetric(
    'bellwether_client_certificate_expires_in_seconds',
    'time until a client certificate expires; only if its renewal is overdue',
    ({ use, subject }) => (use === 'client' ? { subject } : undefined),
  ),
];

function expiryMetric(name: string, help: string, labelsOf: LabelsOf): Metric {
  const samples: Metric['samples'] = ({ certificates }) => firstEnds(certificates, labelsOf);
  return { name, type: 'gauge', help, samples };
}

/** An old CA and its successor may be in one file under one name: the first expiry counts. */
function firstEnds(certificates: readonly CertificateReport[], labelsOf: LabelsOf): Sample[] {
  const samples = new Map<string, Sample>();
  const nowMs = Date.now();
  for (const certificate of certificates) {
    const labels = labelsOf(certificate);
    if (labels === undefined) continue;
    const key = JSON.stringify(labels);
    const value = Math.min((certificate.endMs - nowMs) / 1000, samples.get(key)?.value ?? Infinity);
    samples.set(key, { labels, value });
  }
  return [...samples.values()];
}
