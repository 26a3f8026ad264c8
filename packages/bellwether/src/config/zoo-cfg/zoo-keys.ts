import { closest } from '@bellwether/basics';
import { FIRST_ELECTION_RULE } from '@bellwether/cluster/internal';
import type { Findings } from '../findings.ts';
import type { Property } from '../properties.ts';
import { reportTemplate, templateIn } from '../common-errors.ts';
import {
  familyOf,
  isGroupKey,
  isServerKey,
  UNSUPPORTED,
  UNNEEDED,
  USED,
  ZOO_KEYS,
} from './zoo-key-table.ts';
import { isOfPrometheus } from './zoo-metrics.ts';
import { securityVerdictOn } from './zoo-security.ts';

/** Reports unfilled placeholders, and comments after a value. */
export function reportZooPlaceholders(property: Property, findings: Findings): void {
  const { key, value, place, valuePlace } = property;
  if (templateIn(key) !== undefined) {
    // The rest of the line may hold a password.
    reportTemplate(`${key} ${value}`, place, 'this line has a template placeholder', findings);
    return;
  }
  const isServer = isServerKey(key);
  if (!isServer && !USED.includes(key)) return;
  // Worded like the error of the value's parser, so that only one is reported.
  const what = isServer ? `${key}=${value}` : `${key} is "${value}"`;
  if (reportTemplate(value, valuePlace, what, findings)) return;
  if (/\s#/.test(value)) findings.error(valuePlace, what, 'a comment needs a line of its own');
}

/** Reports every key that has no effect in Bellwether. */
export function reportZooKeys(properties: readonly Property[], findings: Findings): void {
  const unneeded: Property[] = [];
  const missed = new Map<string, Property[]>();
  for (const property of properties) {
    const { key, value } = property;
    if (USED.includes(key) || isServerKey(key) || isGroupKey(key)) continue;
    if (isOfPrometheus(property)) continue;
    const verdict = securityVerdictOn(property);
    // The key is supported, or `refuseMissingProtection` reports it.
    if (verdict !== undefined && verdict !== 'no effect') continue;
    const { instead, isMet } = UNSUPPORTED[familyOf(key, Object.keys(UNSUPPORTED)) ?? ''] ?? {};
    const isKnown = familyOf(key, UNNEEDED) ?? verdict;
    if (instead !== undefined && isMet?.(value) !== true) {
      missed.set(instead, [...(missed.get(instead) ?? []), property]);
    } else if (instead !== undefined || isKnown !== undefined) unneeded.push(property);
    else reportUnknown(property, findings);
  }
  for (const [instead, keys] of missed) {
    const [first] = keys;
    if (first !== undefined) findings.warn(first.place, `${written(keys)} no effect`, instead);
  }
  reportUnneeded(
    unneeded,
    properties.find(({ key }) => isServerKey(key)),
    findings,
  );
}

const written = (properties: readonly Property[]): string =>
  `${properties.map(({ key, value }) => `${key}=${value}`).join(', ')} ${properties.length === 1 ? 'has' : 'have'}`;

function reportUnneeded(
  properties: readonly Property[],
  server: Property | undefined,
  findings: Findings,
): void {
  const first = properties[0] ?? server;
  if (first === undefined) return;
  const ports = server === undefined ? [] : ['the election ports'];
  const names = [...properties.map(({ key }) => key), ...ports].join(', ');
  findings.note(
    first.place,
    `not needed here: ${names}`,
    'docs/reference/configuration.md explains why',
  );
}

function reportUnknown({ key, place }: Property, findings: Findings): void {
  if (key === 'bellwether.firstElection') {
    return findings.error(place, `${key} was removed`, FIRST_ELECTION_RULE);
  }
  const meant = closest(key, ZOO_KEYS);
  const advice = meant === undefined ? 'it has no effect' : `did you mean "${meant}"?`;
  findings.warn(place, `unknown setting "${key}"`, advice);
}
