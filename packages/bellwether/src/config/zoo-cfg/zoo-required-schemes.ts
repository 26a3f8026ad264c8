import type { Findings } from '../findings.ts';
import { AUTH_SCHEMES } from '../value-rules.ts';
import type { ZooSettings } from './zoo-settings.ts';

/**
 * By which schemes clients have to prove who they are (`enforce.auth.*`); undefined when they need
 * not.
 */
export function readRequiredSchemes(
  settings: ZooSettings,
  findings: Findings,
): readonly string[] | undefined {
  const needsSasl = settings.switch('sessionRequireClientSASLAuth') === true;
  if (settings.switch('enforce.auth.enabled') !== true) return needsSasl ? ['sasl'] : undefined;
  const list = settings.text('enforce.auth.schemes');
  const schemes = (list?.value ?? '').split(',').flatMap((scheme) => scheme.trim() || []);
  const place = list?.place ?? settings.property('enforce.auth.enabled')?.place;
  const known: readonly string[] = AUTH_SCHEMES;
  const unknown = schemes.find((scheme) => !known.includes(scheme));
  if (place === undefined || (schemes.length > 0 && unknown === undefined)) return schemes;
  const what =
    unknown === undefined ? 'enforce.auth.schemes is missing' : `"${unknown}" is no scheme here`;
  findings.error(place, what, `list those that clients may use: ${known.join(', ')}`);
  return undefined;
}
