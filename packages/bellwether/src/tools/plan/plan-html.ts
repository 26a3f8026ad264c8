import { formatAvailability, formatDuration } from '../../common/text/duration.ts';
import { escapeHtml, htmlPage, htmlTable } from '../../common/text/html.ts';
import { zoneRows } from '../../remote/cluster-check/zones-report.ts';
import { planPlots } from './plan-charts.ts';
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
  nextNine,
  ninesText,
  voterRows,
} from './wording.ts';

/** A self-contained page. */
export function planHtml(report: PlanReport): string {
  const { prediction, failovers, byVoters, scenario } = report;
  const here = byVoters.findIndex(({ voters }) => voters === prediction.voters);
  const plots = planPlots(scenario).map(({ svg }) => `<figure>${svg}</figure>`);
  const body = [
    `<h1>Predicted availability</h1>`,
    `<p class="soft">${escapeHtml(headline(report))}</p>`,
    cards(report),
    `<div class="plots">${plots.join('\n')}</div>`,
    ...zones(report),
    section('Where the downtime comes from', causesText(report), causeRows(report)),
    section('With other numbers of nodes', '', voterRows(byVoters), here),
    ...(report.levers.length === 0
      ? []
      : [
          section(
            'How to gain another nine',
            `Each change on its own, to get from ${ninesText(prediction.nines)} to ${nextNine(report)} nines.`,
            leverRows(report),
          ),
        ]),
    ...(failovers.length === 0
      ? []
      : [
          section(
            'Failover phases',
            `From the failure of the ${scenario.program ? 'active replica until a waiting request is answered' : 'leader until a waiting write is acknowledged'}: the mean of each phase, and the mean, median and 99th percentile of the total.`,
            failoverRows(report),
          ),
        ]),
    ...(report.grayPausesMs === null
      ? []
      : [
          section(
            'Gray failures',
            'The pause of writes when a failure closes no connection, and a path to a majority remains.',
            grayRows(report.grayPausesMs),
          ),
        ]),
    section(
      'Inputs',
      'The prediction is only as good as these values. Check the assumed ones.',
      assumptionRows(report.assumptions),
    ),
    ...report.notes.map((note) => `<p>${escapeHtml(`Note: ${note}.`)}</p>`),
  ];
  return htmlPage(`Availability: ${headline(report)}`, body.join('\n'));
}

function zones({ placement }: PlanReport): readonly string[] {
  if (placement === null) return [];
  const notes = placement.advice.map(({ what, advice }) => `Note: ${what}; ${advice}.`);
  return [section('Zones', notes.join(' '), zoneRows(placement))];
}

function causesText(report: PlanReport): string {
  return `${limitText(report)} Common cause: ${commonText(report)}.`;
}

function cards({ prediction }: PlanReport): string {
  const { unavailability, nines, downtimeMsPerYear, recoveryMs } = prediction;
  const figures: readonly (readonly [string, string])[] = [
    [formatAvailability(unavailability), `availability, ${ninesText(nines)} nines`],
    [formatDuration(downtimeMsPerYear), 'downtime a year'],
    ...(recoveryMs === undefined
      ? []
      : [[formatDuration(recoveryMs.crash), 'failover after a crash, mean'] as const]),
    [formatDuration(prediction.meanTimeToQuorumLossMs), 'mean time until a quorum is lost'],
  ];
  const items = figures.map(([value, what]) => {
    return `<div class="card"><b>${escapeHtml(value)}</b><span>${escapeHtml(what)}</span></div>`;
  });
  return `<div class="cards">${items.join('')}</div>`;
}

function section(
  title: string,
  introduction: string,
  rows: readonly (readonly string[])[],
  highlighted?: number,
): string {
  const paragraph = introduction === '' ? '' : `<p>${escapeHtml(introduction)}</p>`;
  return `<h2>${escapeHtml(title)}</h2>${paragraph}${htmlTable(rows, highlighted)}`;
}
