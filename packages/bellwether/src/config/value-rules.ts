/* Bounds and choices shared by YAML and zoo.cfg. */

export const NODE_ID_MAX = 0xffff_ffff;
/** A shorter time would mistake a restart for a dead node. */
export const REMOVE_DEAD_MS_MIN = 60_000;
/** A voter that is replaced too soon stays a member, so this may be short. */
export const REPLACE_DEAD_MS_MIN = 1_000;
/** The leader checks containers and TTL znodes at most once per 100 ms tick. */
export const CONTAINER_CHECK_MS_MIN = 100;

/** The authentication schemes that can be required of clients. */
export const AUTH_SCHEMES = ['digest', 'sasl', 'x509', 'ip'] as const;

/**
 * Each table maps the documented values of a setting to the node's internal ones. The internal
 * names were released, so they are accepted too, as deprecated spellings.
 */
export const SPREAD_MODES = { cooperative: 'willing', idle: 'idle', off: 'off' } as const;
export const SASL_FAILURE_MODES = { disconnect: 'end', continue: 'goOn' } as const;
export const EMPTY_VOTER_MODES = { wait: 'waits', vote: 'starts' } as const;

export const OTHER_GROUPS_MODES = ['basic', 'none'] as const;

export const METRICS_PREFIX = /^([A-Za-z_]\w*)?$/;
export const PREFIX_ERROR = 'letters, digits and underscores, such as zk_';

/** True for a valid URL prefix of the admin commands. */
export function isAdminPath(text: string): boolean {
  return /^(\/[A-Za-z0-9._~-]+)+$/.test(text);
}
