/*
 * Every exit code of the command line. Whatever a command was asked for: 0 it is done, and a signal
 * that stops a node or a cluster leaves 0 too.
 */

export const EXIT_DONE = 0;

/** It could not be done; what is printed says why, and what to do. */
export const EXIT_FAILED = 1;

/** It was asked for wrongly: arguments, or a configuration. */
export const EXIT_USAGE = 2;

/** The node ended because going on would not be safe. */
export const EXIT_FATAL = 70;

/**
 * `bellwether health` ends with the codes that Nagios, Icinga, Sensu and Consul read from their
 * checks.
 */
export const HEALTH_EXIT_CODES = {
  /** Nothing is wrong. */
  well: 0,
  /** A warning: requests are answered, and somebody should look after something. */
  impaired: 1,
  /** Critical: nothing can be written, or no server answers. */
  down: 2,
  /** Not known: the command was given wrong arguments. */
  unknown: 3,
} as const;
