import { it } from 'vitest';
import { BACKUP_METRICS } from '../../../src/node/metrics/backup-metrics.ts';
import { CERTIFICATE_METRICS } from '../../../src/node/metrics/certificate-metric.ts';
import { prometheus, titleOf } from '../requirements.ts';
import { expectRules, firingAt } from './rule-tests.ts';

const [, LIST, CLIENT] = CERTIFICATE_METRICS.map(({ name }) => name);
const [AGE, INTERVAL, FAILING] = BACKUP_METRICS.map(({ name }) => name);

/** Counts down from this many hours, one sample a minute. */
const countdown = (series: string, hours: number) => ({
  series,
  values: `${hours * 3_600}-60x${hours * 60}`,
});

it.skipIf(prometheus.missing !== undefined)(
  `${titleOf(prometheus)} alerts on overdue revocation lists, client certificates and backups`,
  () => {
    expectRules([
      {
        input_series: [countdown(`${LIST}{file="a.crl"}`, 24)],
        promql_expr_test: [firingAt('17h'), firingAt('19h', 'BellwetherRevocationListExpires')],
      },
      {
        input_series: [countdown(`${CLIENT}{subject="CN=app"}`, 1)],
        promql_expr_test: [firingAt('1m', 'BellwetherClientCertificateExpires')],
      },
      {
        input_series: [
          { series: `${AGE}`, values: '0+60x120' },
          { series: `${INTERVAL}`, values: '3600x120' },
          { series: `${FAILING}`, values: '0x59 1x60' },
        ],
        promql_expr_test: [
          firingAt('62m'),
          firingAt('70m', 'BellwetherBackupFailing'),
          firingAt('85m', 'BellwetherBackupFailing', 'BellwetherBackupOverdue'),
        ],
      },
    ]);
  },
);
