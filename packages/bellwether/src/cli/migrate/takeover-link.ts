import { DataError } from '../../common/data-error.ts';
import { UserError } from '../../common/user-error.ts';
import { type ControlLink, readControlKey } from '../../tools/takeover/control-link.ts';
import type { ServerConfig } from '../../zookeeper/server-config.ts';

/** The options shared by `follow` and `takeover`. */
export interface LinkOptions {
  readonly config: string;
  readonly secretFile: string;
  readonly portOffset: number;
}

/** @throws UserError */
export function linkOf(config: ServerConfig, options: LinkOptions): ControlLink {
  if (config.discovery !== undefined) {
    throw new UserError(
      `${options.config}: a takeover needs the nodes under peers, not discovery`,
      2,
    );
  }
  if (config.start === 'joins') {
    throw new UserError(
      `${options.config}: only initial members can take over; add this node to the cluster afterwards`,
      2,
    );
  }
  return {
    config,
    portOffset: options.portOffset,
    key: asArgument(() => readControlKey(options.secretFile)),
  };
}

/** Converts a DataError from `read` into a usage error. */
export function asArgument<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof DataError ? new UserError(error.message, 2) : error;
  }
}
