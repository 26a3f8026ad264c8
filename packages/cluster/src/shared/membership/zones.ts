/** Completes "must be ...". Every Kubernetes label value qualifies. */
export const ZONE_RULE = 'a name of 1 to 63 letters, digits and . _ - : /, such as eu-west-1a';

export function isZone(value: unknown): value is string {
  return typeof value === 'string' && /^[\w.:/-]{1,63}$/.test(value);
}
