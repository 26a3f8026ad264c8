/** A number that Java prints with a fraction, whole or not. */
export interface Fraction {
  readonly fraction: number;
}

/** A value of `mntr` and of the admin server's `monitor`, without the zk_ in front of its name. */
export type MonitorValue = readonly [name: string, value: string | number | Fraction];

/** As Java prints it: always with a fraction. */
export function decimal(value: number): string {
  const rounded = Math.round(value * 10_000) / 10_000;
  return Number.isInteger(rounded) ? `${rounded}.0` : String(rounded);
}

export function monitorText(value: MonitorValue[1]): string {
  return typeof value === 'object' ? decimal(value.fraction) : String(value);
}
