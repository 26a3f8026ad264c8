import { closest } from '@bellwether/basics';
import type { Findings } from '../findings.ts';
import type { Property } from '../properties.ts';
import { reportTemplate, templateIn } from '../slips.ts';
import {
  familyOf,
  isGroupKey,
  isServerKey,
  MISSED,
  NEEDLESS,
  USED,
  ZOO_KEYS,
} from './zoo-key-table.ts';
import { isOfPrometheus } from './zoo-metrics.ts';
import { securityVerdictOn } from './zoo-security.ts';

/** Says of a value that can't be meant what is wrong with it. */
export function reportZooSlip(property: Property, findings: Findings): void {
  const { key, value, place, valuePlace } = property;
  if (templateIn(key) !== undefined) {
    // The rest of the line may hold a password.
    reportTemplate(`${key} ${value}`, place, 'this line is of a template', findings);
    return;
  }
  const isServer = isServerKey(key);
  if (!isServer && !USED.includes(key)) return;
  // In the words of whoever reads the value, so that it is said once.
  const what = isServer ? `${key}=${value}` : `${key} is "${value}"`;
  if (reportTemplate(value, valuePlace, what, findings)) return;
  if (/\s#/.test(value)) findings.error(valuePlace, what, 'a comment needs a line of its own');
}

/** Says of all keys that have no meaning here what happens to them. */
export function reportZooKeys(properties: readonly Property[], findings: Findings): void {
  const needless: Property[] = [];
  const missed = new Map<string, Property[]>();
  for (const property of properties) {
    const { key, value } = property;
    if (USED.includes(key) || isServerKey(key) || isGroupKey(key)) continue;
    if (isOfPrometheus(property)) continue;
    const verdict = securityVerdictOn(property);
    // It works, or what it asks for is refused with all else that is missing.
    if (verdict !== undefined && verdict !== 'no effect') continue;
    const { instead, isMet } = MISSED[familyOf(key, Object.keys(MISSED)) ?? ''] ?? {};
    const isKnown = familyOf(key, NEEDLESS) ?? verdict;
    if (instead !== undefined && isMet?.(value) !== true) {
      missed.set(instead, [...(missed.get(instead) ?? []), property]);
    } else if (instead !== undefined || isKnown !== undefined) needless.push(property);
    else reportUnknown(property, findings);
  }
  for (const [instead, keys] of missed) {
    const [first] = keys;
    if (first !== undefined) findings.warn(first.place, `${written(keys)} no effect`, instead);
  }
  reportNeedless(
    needless,
    properties.find(({ key }) => isServerKey(key)),
    findings,
  );
}

const written = (properties: readonly Property[]): string =>
  `${properties.map(({ key, value }) => `${key}=${value}`).join(', ')} ${properties.length === 1 ? 'has' : 'have'}`;

function reportNeedless(
  properties: readonly Property[],
  server: Property | undefined,
  findings: Findings,
): void {
  const first = properties[0] ?? server;
  if (first === undefined) return;
  const ports = server === undefined ? [] : ['the second port of the servers'];
  const names = [...properties.map(({ key }) => key), ...ports].join(', ');
  findings.note(
    first.place,
    `not needed here: ${names}`,
    'docs/reference/configuration.md says why',
  );
}

function reportUnknown({ key, place }: Property, findings: Findings): void {
  const meant = closest(key, ZOO_KEYS);
  const advice = meant === undefined ? 'it has no effect' : `did you mean "${meant}"?`;
  findings.warn(place, `there is no setting "${key}"`, advice);
}
