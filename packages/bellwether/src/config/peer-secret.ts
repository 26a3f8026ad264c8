import { resolve } from 'node:path';
import {
  type Environment,
  isExposed,
  NODE_VARIABLES,
  problemsInSecrets,
  readVariables,
} from '@bellwether/cluster/internal';
import { describeFileError } from '../common/file-errors.ts';
import { readSettingsFile } from '../common/settings-file.ts';
import type { ServerConfig } from '../zookeeper/server-config.ts';
import type { LoadedConfig } from './config-file.ts';
import { ConfigError } from './findings.ts';

type Protection = Pick<ServerConfig, 'secret' | 'allowPlaintext'>;
type Refuse = (what: string, advice: string) => never;

const REMEDIES =
  'give all nodes the same BELLWETHER_SECRET, which "openssl rand -hex 32" generates, or use ' +
  'certificates. A running cluster also needs BELLWETHER_ALLOW_PLAINTEXT=migrating until all its ' +
  'nodes have the secret. On a network that you trust, set BELLWETHER_ALLOW_PLAINTEXT=true instead';

const WHILE_SWITCHING =
  'its TLS settings also accept plaintext. Set BELLWETHER_ALLOW_PLAINTEXT=true while the cluster ' +
  'switches to TLS, or accept only TLS, with "tls.peers: required" (zoo.cfg: sslQuorum=true, ' +
  'without portUnification)';

/**
 * Adds the secret of a node that is about to run. Other commands read the same file, but have
 * neither the node's variables nor a use for them.
 *
 * @throws ConfigError if the secret is unusable, or any machine could connect to the peer port
 */
export function withPeerSecret(
  loaded: LoadedConfig,
  file: string,
  environment: Environment = process.env,
): LoadedConfig {
  const { peerListen, security } = loaded.config;
  if (peerListen === undefined) return loaded;
  const refuse: Refuse = (what, advice) => {
    const place = { file: resolve(file), line: 1, column: 1 };
    throw new ConfigError([{ severity: 'error', place, what, advice }]);
  };
  const protection = protectionOf(loaded.config, environment, refuse);
  const { address, port } = peerListen;
  if (isExposed(address, { ...protection, tls: security?.peers })) {
    const what = `anyone who reaches the peer port ${address ?? '*'}:${port} could read and change all data`;
    refuse(what, security?.peers === undefined ? REMEDIES : WHILE_SWITCHING);
  }
  return { ...loaded, config: { ...loaded.config, ...protection } };
}

/** As in an application, a setting takes precedence over its variable, and certificates over both. */
function protectionOf(config: ServerConfig, environment: Environment, refuse: Refuse): Protection {
  const { secretFile, security } = config;
  const hasTls = security?.peers !== undefined;
  if (hasTls && secretFile !== undefined) {
    refuse('the peers have both secretFile and tls', 'remove secretFile, or set "tls.peers: off"');
  }
  const variables = variablesIn(environment, refuse);
  const allowPlaintext = config.allowPlaintext ?? variables.allowPlaintext;
  if (hasTls) return { allowPlaintext };
  const secret = secretFile === undefined ? variables.secret : secretsIn(secretFile, refuse);
  const [problem] = secret ? problemsInSecrets(secret, secretFile ?? 'BELLWETHER_SECRET') : [];
  if (problem !== undefined) refuse('the secret is unusable', problem);
  return { secret, allowPlaintext };
}

function variablesIn(environment: Environment, refuse: Refuse): Protection {
  const { secret, allowPlaintext } = NODE_VARIABLES;
  try {
    return readVariables({ secret: secret!, allowPlaintext: allowPlaintext! }, {}, environment);
  } catch (error) {
    return refuse('a variable is invalid', (error as Error).message);
  }
}

/** One on each line, or separated by commas as in the variable. */
function secretsIn(path: string, refuse: Refuse): readonly string[] {
  try {
    return readSettingsFile(path)
      .split(/[\n,]/)
      .flatMap((line) => line.trim() || []);
  } catch (error) {
    return refuse(`cannot read a secret from ${path}`, describeFileError(error));
  }
}
