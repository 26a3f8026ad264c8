import type { Metric, Sample } from './metric.ts';

export const PROMETHEUS_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

/**
 * Formats metrics for Prometheus. Values are read where they are counted, and some exist only at
 * times, so a registry library that copies them would cost more than this function.
 *
 * @param prefix added to every name
 */
export function prometheusText<Report>(
  metrics: readonly Metric<Report>[],
  report: Report,
  prefix: string,
): string {
  let text = '';
  for (const metric of metrics) {
    const samples = metric.samples(report);
    if (samples.length > 0) text += textOf(metric, prefix + metric.name, samples);
  }
  return text;
}

interface Written {
  readonly name: string;
  readonly samples: readonly Sample[];
  readonly text: string;
}

const written = new WeakMap<Metric<never>, Written>();

/**
 * Reuses the text if the samples are the same array as last time: histograms are long and rarely
 * change.
 */
function textOf(metric: Metric<never>, name: string, samples: readonly Sample[]): string {
  const last = written.get(metric);
  if (last?.samples === samples && last.name === name) return last.text;
  let text = `# HELP ${name} ${metric.help}\n# TYPE ${name} ${metric.type}\n`;
  for (const sample of samples) text += line(name, sample);
  written.set(metric, { name, samples, text });
  return text;
}

const line = (name: string, { suffix = '', labels, value }: Sample): string =>
  `${name}${suffix}${labels === undefined ? '' : labelText(labels)} ${numberText(value)}\n`;

function labelText(labels: NonNullable<Sample['labels']>): string {
  let text = '';
  for (const key of Object.keys(labels)) {
    text += `${text === '' ? '{' : ','}${key}="${escaped(String(labels[key]))}"`;
  }
  return text === '' ? '' : `${text}}`;
}

const SPECIAL = /[\\"\n]/;
const escaped = (text: string): string =>
  SPECIAL.test(text)
    ? text.replace(/[\\"\n]/g, (character) => (character === '\n' ? '\\n' : `\\${character}`))
    : text;

function numberText(value: number): string {
  if (Number.isFinite(value)) return String(value);
  return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
}
