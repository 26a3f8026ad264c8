import { suggestion } from './nearest.ts';

/**
 * The values that an option accepts. Every option may be omitted.
 *
 * - `true`: anything
 * - `time`: a number of ms, including Infinity
 * - `positive`: a number above 0
 * - `signal`: an AbortSignal
 * - `whole`: an integer, or a string of one
 * - `flag`: anything except a string such as 'false', which would be truthy
 * - `text`: a string
 * - an array: one of its strings
 */
export type OptionRule = true | keyof typeof RULES | readonly string[];

/** The options of an interface; the compiler keeps the list complete. */
export type KnownOptions<Options> = { readonly [Name in keyof Options]-?: OptionRule };

/** A default for an options parameter that skips validation. */
export const NO_OPTIONS: object = Object.freeze({});

/**
 * Describes the first invalid option, or returns undefined. Omits values that may be secret.
 * Inherited properties are checked too, because they are read too.
 *
 * @param removed what replaces each option that an earlier release had
 */
export function problemInOptions(
  given: unknown,
  known: Readonly<Record<string, OptionRule>>,
  removed?: Readonly<Record<string, string>>,
): string | undefined {
  if (given === NO_OPTIONS) return undefined;
  if (typeof given !== 'object' || given === null || Array.isArray(given)) {
    return `options must be an object with ${Object.keys(known).join(', ')}, not ${kindOf(given)}`;
  }
  const values = given as Readonly<Record<string, unknown>>;
  for (const name in values) {
    const rule = known[name];
    if (rule === true) continue;
    const value = values[name];
    if (isValid(rule, value) || isTolerated(name, known)) continue;
    if (removed === undefined || !Object.hasOwn(removed, name)) return describe(name, value, known);
    return `the option "${name}" was removed: ${removed[name]}`;
  }
  return undefined;
}

/**
 * Tolerates `timeoutMs` on calls that only take a signal, because programs reuse one `{ signal,
 * timeoutMs }` object for all their calls.
 */
function isTolerated(name: string, known: Readonly<Record<string, OptionRule>>): boolean {
  return name === 'timeoutMs' && known[name] === undefined && known['signal'] !== undefined;
}

/** `rule` may be a property inherited from Object.prototype. */
function isValid(rule: OptionRule | undefined, value: unknown): boolean {
  if (typeof rule !== 'string' && !Array.isArray(rule)) return false;
  if (value === undefined || value === null) return true;
  switch (rule) {
    case 'time':
      return typeof value === 'number' && !Number.isNaN(value);
    case 'positive':
      return typeof value === 'number' && value > 0;
    case 'signal':
      return typeof (value as AbortSignal).addEventListener === 'function';
    case 'whole':
      return typeof value === 'string' ? /^-?\d+$/.test(value) : Number.isInteger(value);
    case 'flag':
      return typeof value !== 'string' || !/^(?:false|no|off|0)$/i.test(value);
    case 'text':
      return typeof value === 'string';
    default:
      return rule.includes(value);
  }
}

const RULES = {
  time: 'it must be a number of milliseconds, or Infinity',
  positive: 'it must be a number above 0',
  signal: 'it must be an AbortSignal, such as the `signal` of an AbortController',
  whole: 'it must be an integer',
  flag: 'it must be true or false',
  text: 'it must be a string',
} as const;

function describe(
  name: string,
  value: unknown,
  known: Readonly<Record<string, OptionRule>>,
): string {
  const rule = Object.hasOwn(known, name) ? known[name] : undefined;
  if (rule === undefined || rule === true) {
    return `unknown option "${name}": ${suggestion(name, Object.keys(known))}`;
  }
  if (typeof rule === 'object') {
    const word = typeof value === 'string' ? `"${value}"` : kindOf(value);
    return `${name} is ${word}: ${suggestion(String(value), rule)}`;
  }
  return `${name} is ${typeof value === 'number' ? value : kindOf(value)}: ${RULES[rule]}`;
}

/** Describes a value's type for a message, without revealing the value. */
export function kindOf(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  if (Array.isArray(value)) return 'an array';
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`;
}

/** Like Partial, but also allows an explicit undefined. */
export type Given<Options> = { readonly [Name in keyof Options]?: Options[Name] | undefined };

/** Fills in the defaults for options that are missing, undefined or null. */
export function withDefaults<Defaults extends object, Options extends Given<Defaults>>(
  defaults: Defaults,
  given: Options,
): Omit<Options, keyof Defaults> & Defaults {
  const whole = { ...defaults } as Record<string, unknown>;
  for (const [name, value] of Object.entries(given)) whole[name] = value ?? whole[name];
  return whole as Omit<Options, keyof Defaults> & Defaults;
}
