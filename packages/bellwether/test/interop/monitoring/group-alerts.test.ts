import { describe, it } from 'vitest';
import { prometheus, titleOf } from '../requirements.ts';
import { expectRules, firingAt } from './rule-tests.ts';

type Labels = Readonly<Record<string, string>>;

const KAFKA = { group: 'kafka' };

function series(name: string, instance: string, labels: Labels, values: string) {
  const all = Object.entries({ job: 'bellwether', instance, ...labels });
  return { series: `bellwether_${name}{${all.map(([k, v]) => `${k}="${v}"`).join()}}`, values };
}

/** The only alert that fires at this time, with its text. */
const onlyAlert = (time: string, alertname: string, labels: Labels, summary: string) => ({
  promql_expr_test: [firingAt('0m'), firingAt(time, alertname)],
  alert_rule_test: [
    {
      eval_time: time,
      alertname,
      exp_alerts: [{ exp_labels: { job: 'bellwether', ...labels }, exp_annotations: { summary } }],
    },
  ],
});

const noAlert = (...times: readonly string[]) => ({
  promql_expr_test: times.map((time) => firingAt(time)),
});

describe.skipIf(prometheus.missing !== undefined)(`${titleOf(prometheus)} alerts`, () => {
  it('name a group whose only node has failed, unless a node still serves it', () => {
    const reports = ['n1', 'n2'].map((node) => series('group_is_down', node, KAFKA, '0 0 1x9'));
    const labels = { ...KAFKA, severity: 'critical' };
    expectRules([
      {
        input_series: [...reports, series('group_is_serving', 'n3', KAFKA, '1 1 stale')],
        ...onlyAlert('3m', 'BellwetherGroupDown', labels, 'group kafka accepts no writes'),
      },
      {
        input_series: [...reports, series('group_is_serving', 'n3', KAFKA, '1x11')],
        ...noAlert('3m', '10m'),
      },
    ]);
  });

  it('count the groups that are degraded or not serving, but let a node restart', () => {
    const degraded = (values: string) =>
      ['n1', 'n2'].map((node) => series('groups', node, { state: 'degraded' }, values));
    const waiting = (values: string) => series('groups_not_serving', 'n3', {}, values);
    expectRules([
      {
        input_series: degraded('0 9000x9'),
        ...onlyAlert(
          '7m',
          'BellwetherGroupsDegraded',
          { severity: 'warning' },
          'a member is missing or lags in 9000 of the groups',
        ),
      },
      {
        input_series: [waiting('0 2x9')],
        ...onlyAlert(
          '4m',
          'BellwetherGroupsNotServing',
          { instance: 'n3', severity: 'critical' },
          'n3 is running but not serving 2 of its groups',
        ),
      },
      {
        input_series: [...degraded('0 9000x3 0x5'), waiting('0 0 0 9000 400 0x5')],
        ...noAlert('3m', '4m', '5m', '7m'),
      },
    ]);
  });

  it('report diverged state and rejected clients of the default and of a named group', () => {
    const cases = [
      ['', {}, '', ''],
      ['group_', KAFKA, 'group kafka on ', ' of group kafka'],
    ] as const;
    expectRules(
      cases.flatMap(([prefix, group, whose, of]) => [
        {
          input_series: [series(`${prefix}state_mismatches_total`, 'n1', group, '0 0 1x3')],
          ...onlyAlert(
            '3m',
            'BellwetherStateDiffers',
            { ...group, instance: 'n1', severity: 'critical' },
            `the state of ${whose}n1 was found to differ from the leader's`,
          ),
        },
        {
          input_series: [series(`${prefix}connections_rejected_total`, 'n1', group, '0 0 5x3')],
          ...onlyAlert(
            '3m',
            'BellwetherConnectionsRejected',
            { ...group, instance: 'n1', severity: 'warning' },
            `n1 rejected clients${of} because of its connection limit`,
          ),
        },
      ]),
    );
  });

  it('report a slow disk once, also while the default group is idle', () => {
    const flushes = (defaultCount: string, defaultSeconds: string) => [
      series('log_flush_seconds_count', 'n1', {}, defaultCount),
      series('log_flush_seconds_sum', 'n1', {}, defaultSeconds),
      ...[KAFKA, { group: '(others)' }].flatMap((group) => [
        series('group_log_flushes_total', 'n1', group, '0+100x20'),
        series('group_log_flush_seconds_total', 'n1', group, '0+25x20'),
      ]),
    ];
    const labels = { instance: 'n1', severity: 'warning' };
    const slow = onlyAlert(
      '15m',
      'BellwetherSlowDisk',
      labels,
      'a flush of the log of n1 takes 250ms',
    );
    expectRules([
      { input_series: flushes('7x20', '1x20'), ...slow },
      { input_series: flushes('0+100x20', '0+25x20'), ...slow },
    ]);
  });

  it('warn of a disk that fills up or is nearly full, but not of a growing log', () => {
    const disk = (free: string) => [
      series('disk_free_bytes', 'n1', { disk: 'data' }, free),
      series('disk_size_bytes', 'n1', { disk: 'data' }, '1000x120'),
    ];
    const labels = { instance: 'n1', disk: 'data', severity: 'warning' };
    expectRules([
      {
        input_series: disk('450-2x120'),
        ...onlyAlert(
          '60m',
          'BellwetherDiskFillsUp',
          labels,
          'at its current rate, the data disk of n1 is full within 4 hours',
        ),
      },
      {
        input_series: disk('80x120'),
        ...onlyAlert('60m', 'BellwetherDiskNearlyFull', labels, 'the data disk of n1 has 8% left'),
      },
      { input_series: disk('900-5x60'), ...noAlert('60m') },
      { input_series: disk('300x120'), ...noAlert('60m') },
    ]);
  });
});
