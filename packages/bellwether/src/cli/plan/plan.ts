import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isStandardOutput } from '@bellwether/storage';
import { UserError } from '../../common/user-error.ts';
import { loadConfig } from '../../config/load-config.ts';
import type { TlsFlags } from '../../remote/tls-flags.ts';
import { knobValue } from '../../tools/plan/knob-values.ts';
import { appliesTo, KNOBS, partOf } from '../../tools/plan/knobs.ts';
import { withLiveCluster } from '../../tools/plan/live-cluster.ts';
import { planPlots } from '../../tools/plan/plan-charts.ts';
import { planHtml } from '../../tools/plan/plan-html.ts';
import { planJson, planText } from '../../tools/plan/plan-text.ts';
import { planReport, type PlanReport } from '../../tools/plan/plan-report.ts';
import {
  assumedScenario,
  checkedPlan,
  type PlanScenario,
  withConfig,
  withOptions,
  withProgram,
  withWitness,
} from '../../tools/plan/plan-scenario.ts';
import {
  configuredLayout,
  LAYOUT_KNOBS,
  withLayout,
  withoutLayout,
  writtenLayout,
} from '../../tools/plan/plan-zones.ts';
import { textbookText } from '../../tools/plan/textbook-text.ts';

/** The options of KNOBS arrive as strings, under camel-case names. */
export interface PlanOptions extends TlsFlags {
  readonly config?: string;
  /** URL of an admin server. */
  readonly measured?: string;
  /** The zone of each voter, separated by commas. */
  readonly placement?: string;
  readonly witness?: boolean;
  readonly run?: boolean;
  readonly checkZones?: boolean;
  readonly model: 'default' | 'textbook';
  readonly election: string;
  readonly sync: string;
  readonly period: string;
  readonly json: boolean;
  readonly html?: string;
  /** A directory. */
  readonly plots?: string;
  readonly [knob: string]: string | boolean | undefined;
}

/**
 * Prints the predicted availability of a cluster.
 *
 * @throws ConfigError; UserError if the input is invalid or the report cannot be written
 */
export async function plan(options: PlanOptions): Promise<number> {
  if (options.model === 'textbook') {
    process.stdout.write(textbook(options));
    return 0;
  }
  const report = planReport(await scenarioOf(options));
  const isHtmlPiped = options.html !== undefined && isStandardOutput(options.html);
  (isHtmlPiped ? process.stderr : process.stdout).write(
    options.json ? planJson(report) : planText(report),
  );
  if (isHtmlPiped) process.stdout.write(planHtml(report));
  else if (options.html !== undefined) {
    writeReport(options.html, planHtml(report));
    if (!options.json) process.stdout.write(`\nthe report with plots is in ${options.html}\n`);
  }
  if (options.plots !== undefined) {
    const plots = planPlots(report.scenario);
    for (const { name, svg } of plots) writeReport(join(options.plots, `${name}.svg`), `${svg}\n`);
  }
  if (options.checkZones === true) checkZones(report);
  return 0;
}

function checkZones({ placement }: PlanReport): void {
  if (placement === null) {
    throw new UserError('no zones are known: name them in the configuration, or with --placement');
  }
  const needed = placement.zones.filter(({ mayFail }) => !mayFail).map(({ zone }) => zone);
  if (needed.length === 0) return;
  throw new UserError(`the cluster does not survive the loss of zone ${needed.join(' or ')}`);
}

async function scenarioOf(options: PlanOptions): Promise<PlanScenario> {
  const texts = textsOf(options);
  const parts = KNOBS.filter(({ name }) => texts.has(name)).map(partOf);
  const hasProgram = options.run === true || parts.includes('program');
  let scenario = hasProgram ? programPlan(options, texts) : assumedScenario();
  if (options.config !== undefined) {
    const { config } = loadConfig(options.config);
    scenario = withConfig(scenario, config);
    // A configuration with discovery lists only its own node.
    if (!config.discovery) scenario = withLayout(scenario, configuredLayout(config), 'configured');
  }
  if (options.measured !== undefined)
    scenario = await withLiveCluster(scenario, options.measured, options);
  if (options.witness === true || parts.includes('witness')) scenario = withWitness(scenario);
  const rival = LAYOUT_KNOBS.find((name) => texts.has(name));
  if (options.placement !== undefined) {
    if (rival !== undefined)
      throw new UserError(`--placement defines the voters: omit --${rival}`, 2);
    scenario = withLayout(scenario, writtenLayout(options.placement), 'given');
  }
  scenario = withOptions(scenario, texts);
  return checkedPlan(rival === undefined ? scenario : withoutLayout(scenario));
}

/** @throws UserError for an option that would have no effect */
function programPlan(options: PlanOptions, texts: ReadonlyMap<string, string>): PlanScenario {
  const given = withProgram(assumedScenario());
  const ofServers = KNOBS.filter(
    (it) => partOf(it) !== 'witness' && !appliesTo(given.scenario, it),
  );
  const name =
    ['config', 'measured'].find((it) => options[it] !== undefined) ??
    ofServers.find((it) => texts.has(it.name))?.name;
  if (name === undefined) return given;
  throw new UserError(`--${name} describes servers, and has no effect with --run: omit it`, 2);
}

function textsOf(options: PlanOptions): ReadonlyMap<string, string> {
  const texts = new Map<string, string>();
  for (const { name } of KNOBS) {
    const value = options[camelCase(name)];
    if (typeof value === 'string') texts.set(name, value);
  }
  return texts;
}

/** Converts an option name as commander does: "zone-mtbf" becomes "zoneMtbf". */
function camelCase(name: string): string {
  return name.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase());
}

function textbook(options: PlanOptions): string {
  const duration = (name: string, text: string): number =>
    knobValue({ name, kind: 'duration', fields: [name], what: '' }, text);
  const heartbeat = typeof options['heartbeat'] === 'string' ? options['heartbeat'] : '1s';
  return textbookText(
    {
      heartbeatMs: duration('heartbeat', heartbeat),
      electionMs: duration('election', options.election),
      synchronisationMs: duration('sync', options.sync),
      periodMs: duration('period', options.period),
    },
    options.json ? 'json' : 'text',
  );
}

function writeReport(file: string, text: string): void {
  try {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new UserError(`cannot write ${file} (${reason}): choose another path`);
  }
}
