import { formatAvailability, formatDuration } from '../../common/text/duration.ts';
import { type Alignment, textTable } from '../../common/text/text-table.ts';
import { zoneLines } from '../../remote/cluster-check/zones-report.ts';
import type { PlanReport } from './plan-report.ts';
import {
  assumptionRows,
  causeRows,
  commonText,
  failoverRows,
  grayRows,
  headline,
  leverRows,
  limitText,
  meanTimes,
  nextNine,
  ninesText,
  voterRows,
} from './wording.ts';

export function planText(report: PlanReport): string {
  const { prediction, failovers } = report;
  const { unavailability, nines, downtimeMsPerYear } = prediction;
  const lines = [
    headline(report),
    '',
    `availability  ${formatAvailability(unavailability)} (${ninesText(nines)} nines)`,
    `downtime      ${formatDuration(downtimeMsPerYear)} a year`,
    `common cause  ${commonText(report)}`,
    ...zoneLines(report.placement),
    '',
    ...table(causeRows(report)),
    '',
    limitText(report),
    ...(failovers.length === 0 ? [] : ['', ...table(failoverRows(report))]),
    ...(report.grayPausesMs === null ? [] : ['', ...table(grayRows(report.grayPausesMs))]),
    '',
    'mean time until',
    ...textTable(meanTimes(prediction), ['left', 'right']).map((line) => `  ${line}`),
    '',
    'with other numbers of nodes',
    ...table(voterRows(report.byVoters)),
    ...(report.levers.length === 0
      ? []
      : [
          '',
          `how to gain another nine (${nextNine(report)}), each change on its own`,
          ...textTable(leverRows(report), ['left', 'left', 'right']),
        ]),
    '',
    ...textTable(assumptionRows(report.assumptions), ['left', 'right', 'left', 'left']),
    ...report.notes.map((note) => `\nnote: ${note}`),
  ];
  return `${lines.join('\n')}\n`;
}

/** The first column is words, the others are numbers. */
function table(rows: readonly (readonly string[])[]): readonly string[] {
  const alignments = (rows[0] ?? []).map((_, i): Alignment => (i === 0 ? 'left' : 'right'));
  return textTable(rows, alignments);
}

/** Times are in ms. Infinity ("never") becomes null, since JSON cannot represent it. */
export function planJson(report: PlanReport): string {
  const { prediction, byVoters, failovers, levers, scenario, assumptions, notes } = report;
  const whole = {
    prediction,
    byVoters,
    failovers,
    levers,
    scenario,
    origins: Object.fromEntries(assumptions.map(({ option, origin }) => [option, origin])),
    placement: report.placement,
    notes,
  };
  const finite = (_: string, value: unknown): unknown => (value === Infinity ? null : value);
  return `${JSON.stringify(whole, finite, 2)}\n`;
}
