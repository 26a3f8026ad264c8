/* The options that every node inside a program has, and their environment variables. */
import { editDistance } from '@bellwether/basics';
import { ClusterError } from '../shared/errors.ts';
import { isZone, ZONE_RULE } from '../shared/membership/zones.ts';
import type { DiscoveryOptions } from './formation/discovery-options.ts';
import { isOneOfSeveral } from './formation/discovery.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** For each option, its variable and the kind of its value. */
export type Variables<Options> = {
  readonly [Option in keyof Options]?: readonly [variable: string, kind: keyof typeof PARSERS];
};

/** The options that `optionsFromEnvironment` may set. */
export interface EnvironmentOptions extends DiscoveryOptions {
  readonly discovery: DiscoveryOptions['discovery'];
  readonly dataDir?: string;
  readonly zone?: string;
}

export const NODE_VARIABLES: Variables<EnvironmentOptions> = {
  discovery: ['BELLWETHER_DISCOVERY', 'text'],
  secret: ['BELLWETHER_SECRET', 'list'],
  port: ['BELLWETHER_PORT', 'port'],
  host: ['BELLWETHER_HOST', 'text'],
  allowPlaintext: ['BELLWETHER_ALLOW_PLAINTEXT', 'plaintext'],
  expectedReplicas: ['BELLWETHER_EXPECTED_REPLICAS', 'integer'],
  minCopies: ['BELLWETHER_MIN_COPIES', 'integer'],
  witness: ['BELLWETHER_WITNESS', 'text'],
  zone: ['BELLWETHER_ZONE', 'text'],
  dataDir: ['BELLWETHER_DATA_DIR', 'text'],
};

const refusal = (message: string): ClusterError => new ClusterError('BAD_OPTIONS', message);

function asInteger(text: string, variable: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  throw refusal(`${variable}: must be a whole number, but is ${JSON.stringify(text.slice(0, 40))}`);
}

function asFlag(text: string, variable: string, values: string): boolean {
  if (/^(true|1|false|0)$/i.test(text)) return /^(true|1)$/i.test(text);
  throw refusal(`${variable}: must be ${values}`);
}

const PARSERS = {
  text: (text) => text,
  list: (text) => text.split(',').map((item) => item.trim()),
  integer: asInteger,
  /** Kubernetes sets BELLWETHER_PORT to a URL in a namespace that has a Service of that name. */
  port: (text, variable) => (text.startsWith('tcp://') ? undefined : asInteger(text, variable)),
  flag: (text, variable) => asFlag(text, variable, 'true or false'),
  plaintext: (text, variable) =>
    text === 'migrating' ? text : asFlag(text, variable, 'true, false or migrating'),
} satisfies Record<string, (text: string, variable: string) => unknown>;

/** Reads the variables that are not empty, for the options that are not `given`. */
export function readVariables(
  variables: Variables<Record<string, unknown>>,
  given: DiscoveryOptions,
  environment: Environment,
): object {
  const entries = Object.entries(variables).flatMap(([option, source]) => {
    const [variable, kind] = source!;
    const text = environment[variable]?.trim() ?? '';
    if (text === '' || Reflect.get(given, option) !== undefined) return [];
    if (option === 'secret' && given.tls !== undefined) return [];
    const value = PARSERS[kind](text, variable);
    return value === undefined ? [] : [[option, value] as const];
  });
  return Object.fromEntries(entries);
}

/**
 * Returns the options that the `BELLWETHER_` variables set. Every entry point reads them itself, for
 * the options that the program leaves out.
 *
 * @throws ClusterError BAD_OPTIONS for a malformed value
 */
export function optionsFromEnvironment(environment: Environment = process.env): EnvironmentOptions {
  return withVariables({}, environment);
}

/** Fills in the options that are missing or undefined. @throws ClusterError BAD_OPTIONS */
export function withVariables(
  given: DiscoveryOptions,
  environment: Environment = process.env,
): EnvironmentOptions {
  const own = Object.entries(given).filter(([, value]) => value !== undefined);
  return {
    // Each of several processes would otherwise run alone.
    discovery: isOneOfSeveral(environment) ? 'local' : undefined,
    ...readVariables(NODE_VARIABLES, given, environment),
    ...Object.fromEntries(own),
  };
}

const CLUSTER_ONLY = ['secret', 'tls', 'allowPlaintext', 'witness'] as const;
const TYPOS_MAX = 2;

/** Refuses to run alone if the settings suggest that `discovery` has been lost. */
export function problemsInLoneNode(
  options: DiscoveryOptions,
  environment: Environment = process.env,
): readonly string[] {
  if (options.discovery !== undefined) return [];
  const [variable] = NODE_VARIABLES.discovery!;
  const isAlike = (name: string): boolean =>
    environment[name] !== undefined && editDistance(name.toUpperCase(), variable) <= TYPOS_MAX;
  const signs = [
    ...CLUSTER_ONLY.filter((option) => Boolean(options[option])),
    ...((options.expectedReplicas ?? 1) > 1 ? ['expectedReplicas'] : []),
    ...Object.keys(environment).filter(isAlike),
  ].join(' and ');
  if (signs === '') return [];
  return [
    `discovery: is empty or missing, although the settings have ${signs}, so each replica would ` +
      `run alone. Set it, or ${variable}. To run alone, remove ${signs}, also from the variables`,
  ];
}

/** The `dataDir` with which an application chooses to have none. */
export const IN_MEMORY = ':memory:';

/** Checks the directories and the zone, as far as they are given. */
export function problemsInPlace(
  place: Partial<Record<'dataDir' | 'dataLogDir' | 'zone', unknown>>,
): readonly string[] {
  const isPath = (value: unknown): boolean => typeof value === 'string' && value !== '';
  const directories = (['dataDir', 'dataLogDir'] as const)
    .filter((option) => place[option] !== undefined && !isPath(place[option]))
    .map((option) => `${option}: must be a path`);
  if (place.dataDir === IN_MEMORY) {
    directories.push(
      `dataDir: must be a directory, because only joinCluster accepts '${IN_MEMORY}'`,
    );
  }
  const isZoneValid = place.zone === undefined || isZone(place.zone);
  return isZoneValid ? directories : [...directories, `zone: must be ${ZONE_RULE}`];
}
