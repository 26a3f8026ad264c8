/* What values may be, in YAML and in a zoo.cfg alike. */

export const NODE_ID_MAX = 0xffff_ffff;
/** Less would take a restart for a death. */
export const REMOVE_DEAD_MS_MIN = 60_000;
/** A voter that is replaced too soon stays a member, so this may be short. */
export const REPLACE_DEAD_MS_MIN = 1_000;
/** The leader looks at what goes by itself in each tick of 100 ms at most. */
export const CONTAINER_CHECK_MS_MIN = 100;

/** By which clients can prove who they are. */
export const AUTH_SCHEMES = ['digest', 'sasl', 'x509', 'ip'] as const;
export const SPREAD_MODES = ['willing', 'idle', 'off'] as const;

export const METRICS_PREFIX = /^([A-Za-z_]\w*)?$/;
export const PREFIX_ERROR = 'letters, digits and underscores, such as zk_';

/** Whether the admin server may have its commands below this path. */
export function isAdminPath(text: string): boolean {
  return /^(\/[A-Za-z0-9._~-]+)+$/.test(text);
}
