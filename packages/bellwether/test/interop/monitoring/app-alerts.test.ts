import { it } from 'vitest';
import { prometheus, titleOf } from '../requirements.ts';
import { expectRules, firingAt } from './rule-tests.ts';

const HEALTHY: Readonly<Record<string, string>> = {
  'up{}': '1x30',
  'bellwether_app_ready{}': '1x30',
  'bellwether_app_failures_tolerated{}': '1x30',
  'bellwether_run_up{}': '1x30',
  'bellwether_run_data_ready{}': '1x30',
  'bellwether_run_data_stalled{}': '0x30',
  'bellwether_app_errors_total{}': '3x30',
  'bellwether_app_work_readable{}': '1x30',
  'bellwether_app_work_omitted{kind="queue"}': '0x30',
  'bellwether_queue_items{queue="q",state="waiting"}': '900x30',
  'bellwether_queue_items{queue="q",state="failed"}': '0x30',
  'bellwether_queue_items{queue="q",state="suspect"}': '0x30',
  'bellwether_queue_oldest_age_seconds{queue="q"}': '20x30',
  'bellwether_queue_paused{queue="q"}': '0x30',
  'bellwether_cron_runs_total{cron="c",outcome="succeeded"}': '0+1x30',
  'bellwether_cron_runs_total{cron="c",outcome="failed"}': '2x30',
  'bellwether_cron_skipped_ticks_total{cron="c"}': '2x30',
  'bellwether_cron_overdue_seconds{cron="c"}': '0x30',
  'bellwether_peer_connected{peer="2"}': '1x30',
  'bellwether_groups{state="healthy"}': '1x30',
  'bellwether_groups{state="unknown"}': '0x30',
  'bellwether_group_is_down{group="db"}': '0x30',
  'bellwether_group_is_serving{group="db"}': '1x30',
  'bellwether_group_failures_tolerated{group="db"}': '1x30',
  'bellwether_group_voters{group="db"}': '3x30',
  'bellwether_group_voters_wanted{group="db"}': '2x30',
};

/** With these series changed, exactly these alerts fire after 20 minutes. `_` removes a series. */
const after = (changes: typeof HEALTHY, ...alerts: readonly string[]) => ({
  input_series: Object.entries({ ...HEALTHY, ...changes }).map(([series, values]) => ({
    series: series.replace('{', '{job="shop",instance="a",').replace(',}', '}'),
    values,
  })),
  promql_expr_test: [firingAt('20m', ...alerts.map((name) => `Bellwether${name}`))],
});

const FRAGILE_GROUP = { 'bellwether_group_failures_tolerated{group="db"}': '0x30' };
const FRAGILE = { ...FRAGILE_GROUP, 'bellwether_app_failures_tolerated{}': '0x30' };
const NO_APP = { 'bellwether_app_ready{}': '_', 'bellwether_app_failures_tolerated{}': '_' };
const UNKNOWN = { 'bellwether_groups{state="unknown"}': '1x30' };
const OLD_ITEM = { 'bellwether_queue_oldest_age_seconds{queue="q"}': '0+60x30' };
const UNREADABLE = { 'bellwether_app_work_readable{}': '0x30' };

const FAULTS = [
  after({ 'up{}': '1 0x30', 'bellwether_app_ready{}': '1 stale' }, 'ReplicaDown'),
  after({ 'bellwether_app_ready{}': '0x30' }, 'ReplicaNotReady'),
  after({ ...NO_APP, 'bellwether_ready{}': '0x30' }, 'ReplicaNotReady'),
  after({ 'bellwether_run_up{}': '1 0x30' }, 'ProgramDown'),
  after({ 'bellwether_run_data_stalled{}': '0 1x30' }, 'DataStalled'),
  after({ 'bellwether_run_data_ready{}': '0x30' }, 'StandbyLacksData'),
  after(FRAGILE, 'NoFailureTolerated'),
  after({ ...NO_APP, 'bellwether_failures_tolerated{}': '0x30' }, 'NoFailureTolerated'),
  after(FRAGILE_GROUP, 'GroupNoFailureTolerated'),
  after({ 'bellwether_group_voters{group="db"}': '1x30' }, 'GroupLacksCopies'),
  after(UNKNOWN, 'GroupNotOpen'),
  after(
    { 'bellwether_divergence{subject="table t",waits_for="operator"}': '1x30' },
    'ReplicasDiffer',
  ),
  after({ 'bellwether_app_errors_total{}': '0x15 1x15' }, 'AppErrors'),
  after(
    {
      'bellwether_group_is_down{group="db"}': '1x30',
      'bellwether_group_is_serving{group="db"}': '0x30',
    },
    'GroupDown',
  ),
];

const HARMLESS = {
  healthy: after({}),
  paused: after({ ...OLD_ITEM, 'bellwether_queue_paused{queue="q"}': '1x30' }),
  oneRestart: after({ 'bellwether_singleton_failures_total{singleton="s"}': '0x17 1x13' }),
  upgrade: after({ 'bellwether_divergence{subject="table t",waits_for="upgrade"}': '1x30' }),
  alone: after({ ...FRAGILE, 'bellwether_peer_connected{peer="2"}': '_' }),
  anotherProgram: after({ ...NO_APP, 'up{}': '0x30' }),
  deploy: after({ 'bellwether_group_voters{group="db"}': '_x15 1x8 3x8' }),
  openElsewhere: after({ ...UNKNOWN, 'bellwether_group_voters{group="other"}': '3x30' }),
};

it.skipIf(prometheus.missing !== undefined)(
  `${titleOf(prometheus)} alerts on the faults of an application, and not on a deploy`,
  () => expectRules([...FAULTS, ...Object.values(HARMLESS)], ['alerts.yaml', 'app-alerts.yaml']),
);

const WORK_FAULTS = [
  after(OLD_ITEM, 'QueueBacklog'),
  after({ 'bellwether_queue_items{queue="q",state="failed"}': '1x30' }, 'QueueHasFailedItems'),
  after({ 'bellwether_cron_runs_total{cron="c",outcome="failed"}': '0x15 1x15' }, 'CronFailed'),
  after({ 'bellwether_cron_overdue_seconds{cron="c"}': '0+60x30' }, 'CronOverdue'),
  after({ 'bellwether_cron_skipped_ticks_total{cron="c"}': '0x15 1x15' }, 'CronSkipsTicks'),
  after({ 'bellwether_singleton_failures_total{singleton="s"}': '0+2x30' }, 'SingletonFailing'),
  after({ 'bellwether_queue_items{queue="q",state="suspect"}': '1x30' }, 'WorkHeldBack'),
  after({ 'bellwether_cron_held_back{cron="c"}': '1x30' }, 'WorkHeldBack'),
  after({ 'bellwether_singleton_held_back{singleton="s"}': '1x30' }, 'WorkHeldBack'),
  after({ 'bellwether_app_work_omitted{kind="queue"}': '1x30' }, 'WorkNotMonitored'),
  after(UNREADABLE, 'WorkNotMonitored'),
  after({ ...UNREADABLE, 'bellwether_app_ready{}': '0x30' }, 'ReplicaNotReady'),
  {
    input_series: [{ series: 'bellwether_cron_paused{cron="c"}', values: '1x1500' }],
    promql_expr_test: [firingAt('23h'), firingAt('25h', 'BellwetherWorkPaused')],
  },
];

it.skipIf(prometheus.missing !== undefined)(
  `${titleOf(prometheus)} alerts on the faults of queues and jobs`,
  () => expectRules(WORK_FAULTS, ['app-alerts.yaml']),
);
