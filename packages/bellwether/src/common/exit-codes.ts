/* Success. Also returned when a signal stops a node or a cluster. */

export const EXIT_DONE = 0;

/** The command failed; its message gives the reason and the remedy. */
export const EXIT_FAILED = 1;

/** Invalid arguments or configuration. */
export const EXIT_USAGE = 2;

/** The node stopped because it was unsafe to continue. */
export const EXIT_FATAL = 70;

/** `bellwether health` uses the exit codes of Nagios, Icinga, Sensu and Consul checks. */
export const HEALTH_EXIT_CODES = {
  /** Healthy. */
  well: 0,
  /** Warning: the cluster is serving, but degraded. */
  impaired: 1,
  /** Critical: no writes are possible, or no server answers. */
  down: 2,
  /** Unknown: invalid arguments. */
  unknown: 3,
} as const;
