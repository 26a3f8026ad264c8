/** To be read after "it must be". Every value of a label in Kubernetes is such a name. */
export const ZONE_RULE = 'a name of 1 to 63 letters, digits and . _ - : /, such as eu-west-1a';

/** Whether this can be the name of a zone. */
export function isZone(value: unknown): value is string {
  return typeof value === 'string' && /^[\w.:/-]{1,63}$/.test(value);
}
