import { type Given, withDefaults } from '@bellwether/basics';
import { completeTiming } from '@bellwether/cluster/internal';
import { CLIENT_PORT_DEFAULT } from '../common/addresses.ts';
import type { ServerConfig } from '../zookeeper/server-config.ts';
import {
  CLUSTER_ID_DEFAULT,
  DIGEST_DEFAULT,
  FOUR_LETTER_WORDS_DEFAULT,
  LIMITS_DEFAULT,
  LOG_DEFAULT,
  SESSION_DEFAULT,
} from './defaults.ts';

/** Sections whose settings can be given individually. */
type Group = 'client' | 'digest' | 'session' | 'limits' | 'timing' | 'log';
type Needed = 'nodeId' | 'dataDir' | 'members';

/** A partial configuration from a file, a test or the simulator. */
export type GivenConfig = Pick<ServerConfig, Needed> &
  Given<Omit<ServerConfig, Needed | Group>> & {
    readonly [K in Group]?: Given<ServerConfig[K]> | undefined;
  };

/** Applies all defaults. This is the only place that does. */
export function completeConfig(given: GivenConfig): ServerConfig {
  const { client, security } = given;
  // A node with a TLS port has no plaintext port by default.
  const port = security?.clients?.listen === undefined ? CLIENT_PORT_DEFAULT : undefined;
  return {
    ...given,
    clusterId: given.clusterId ?? CLUSTER_ID_DEFAULT,
    client: { address: client?.address, port: client?.port ?? port },
    peerListen: given.peerListen,
    start: given.start ?? 'founds',
    removeDeadAfterMs: given.removeDeadAfterMs,
    reconfig: given.reconfig ?? 'refused',
    readOnly: given.readOnly ?? 'refused',
    digest: withDefaults(DIGEST_DEFAULT, given.digest ?? {}),
    saslUsers: given.saslUsers ?? new Map(),
    admin: given.admin,
    session: withDefaults(SESSION_DEFAULT, given.session ?? {}),
    limits: withDefaults(LIMITS_DEFAULT, given.limits ?? {}),
    timing: completeTiming(given.timing),
    fourLetterWords: given.fourLetterWords ?? FOUR_LETTER_WORDS_DEFAULT,
    log: withDefaults(LOG_DEFAULT, given.log ?? {}),
  };
}
