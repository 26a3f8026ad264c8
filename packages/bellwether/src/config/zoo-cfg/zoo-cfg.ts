import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { suggestion } from '@bellwether/basics';
import { isHost, type ListenConfig, PORT_MAX } from '../../common/addresses.ts';
import type { MemberConfig, PeerListenConfig } from '../../node/node-config.ts';
import { FOUR_LETTER_WORDS } from '../../zookeeper/reports/four-letter-words.ts';
import {
  type AuditConfig,
  READ_GUARANTEES,
  type ServerConfig,
  type SessionConfig,
} from '../../zookeeper/server-config.ts';
import { readZooBackups } from '../backup-settings.ts';
import {
  checkMembers,
  checkPortsDiffer,
  checkSession,
  type MembersToCheck,
  type Placed,
} from '../checks.ts';
import { completeConfig } from '../complete-config.ts';
import { AUDIT_DEFAULT, FOUR_LETTER_WORDS_DEFAULT } from '../defaults.ts';
import { readZooDigest } from '../digest-settings.ts';
import type { Findings } from '../findings.ts';
import { resolveWords, withReadOnlyWord } from '../four-letter-words.ts';
import { readProperties } from '../properties.ts';
import { readZooRetention } from '../retention.ts';
import { readZooScrub } from '../scrub.ts';
import { pathAdvice } from '../common-errors.ts';
import { SPREAD_MODES } from '../value-rules.ts';
import { readWitness } from '../witness-settings.ts';
import { readZooZone } from '../zone-settings.ts';
import { addDynamicConfig, nodeIdIn, readZooMembers, type ZooMember } from './zoo-members.ts';
import { readZooGroups } from './zoo-groups.ts';
import { readJavaProperties, settingsAmong } from './java-flags.ts';
import { reportZooKeys, reportZooPlaceholders } from './zoo-keys.ts';
import { readZooAdmin, readZooLimits, readZooReadOnly, readZooTiming } from './zoo-limits.ts';
import { readZooMetrics } from './zoo-metrics.ts';
import { readNodeId } from './zoo-my-id.ts';
import { readRequiredSchemes, readZooSasl } from './zoo-sasl.ts';
import { refuseMissingProtection } from './zoo-security.ts';
import { ZooSettings } from './zoo-settings.ts';
import { readZooSecurity } from './zoo-tls.ts';

/** ZooKeeper's default, in ms. */
const TICK_TIME_DEFAULT = 3_000;
const SESSION_TICKS_MIN = 2;
const SESSION_TICKS_MAX = 20;
const INT_MAX = 2 ** 31 - 1;
/** ZooKeeper's own data is next to it in `version-2`, and is never touched. */
const DATA_SUBDIRECTORY = 'bellwether';

/**
 * Parses a ZooKeeper `zoo.cfg` and its `myid` file. Every key that does not have the same effect
 * here is reported in `findings`.
 *
 * @returns undefined if `findings` has errors
 */
export function readZooConfig(
  text: string,
  file: string,
  findings: Findings,
): ServerConfig | undefined {
  const java = readJavaProperties(file, findings);
  const settings = new ZooSettings(settingsAmong(java), file, findings);
  settings.add(readProperties(text, file, findings));
  addDynamicConfig(settings, file, findings);
  const all = settings.properties();
  for (const property of all) reportZooPlaceholders(property, findings);
  reportZooKeys(all, findings);
  const dataDir = readDataDir(settings, findings);
  const dataLogDir = readDataLogDir(settings, findings);
  const members = readZooGroups(settings, readZooMembers(settings, findings), findings);
  const nodeId = readNodeId(dataDir, members, settings, findings);
  const own = members.find((member) => member.config.id === nodeId?.value);
  const client = readClient(settings, own, findings);
  const ownKeys = readOwnKeys(settings, findings);
  checkAll(settings, members, { nodeId, witness: ownKeys.witness }, client, findings);
  const tickTimeMs = settings.whole('tickTime', 1, INT_MAX) ?? TICK_TIME_DEFAULT;
  const session = readSession(settings, tickTimeMs, findings);
  const timing = readZooTiming(settings, tickTimeMs);
  const limits = readZooLimits(settings);
  const readOnly = readZooReadOnly(settings);
  const reads = readZooReads(settings, findings);
  const reconfig = settings.switch('reconfigEnabled') === true ? 'allowed' : 'refused';
  const digest = readZooDigest(settings, findings);
  const requiredSchemes = readRequiredSchemes(settings, findings);
  const admin = readZooAdmin(settings, findings);
  const audit = dataDir && readZooAudit(settings, dataDir.value);
  const health = readZooHealth(settings, findings);
  const metrics = readZooMetrics(settings, findings);
  const security = readZooSecurity(settings, own, admin !== undefined, findings);
  const hasPeerTls = security?.peers?.call === 'tls' && security.peers.accept === 'tls';
  refuseMissingProtection(all, hasPeerTls, findings);
  const sasl = readZooSasl(settings, java, findings);
  const fourLetterWords = withReadOnlyWord(readWords(settings, findings), readOnly);
  const peerListen = readPeerListen(settings, own);
  if (findings.hasErrors || dataDir === undefined || nodeId === undefined) return undefined;
  return completeConfig({
    nodeId: nodeId.value,
    dataDir: join(dataDir.value, DATA_SUBDIRECTORY),
    dataLogDir: dataLogDir === dataDir.value ? undefined : subdirectoryOf(dataLogDir),
    client: { address: client.address, port: client.port.value },
    peerListen,
    members: resolveMembers(members, nodeId.value, client.port.value),
    // A joining ZooKeeper server lists the members and itself, so it cannot win an election.
    start: 'founds',
    reconfig,
    readOnly,
    ...reads,
    digest,
    requiredSchemes,
    ...saslConfigOf(sasl),
    security,
    admin,
    audit,
    health,
    metrics,
    ...ownKeys,
    session,
    limits,
    timing,
    fourLetterWords,
  });
}

/** Settings that ZooKeeper does not have. */
function readOwnKeys(settings: ZooSettings, findings: Findings) {
  const zone = readZooZone(settings, findings);
  const witness = settings.text('bellwether.witness');
  return {
    ...zone,
    witness: readWitness('bellwether.witness', witness, settings.filePlace.file, findings),
    spread: settings.renamedChoice('bellwether.spread', SPREAD_MODES),
    placement: settings.choice('bellwether.placement', ['spread', 'manual']),
    retention: readZooRetention(settings),
    ...readZooBackups(settings, findings),
    selfRepair: settings.switch('bellwether.selfRepair'),
    scrub: readZooScrub(settings),
  };
}

function saslConfigOf({ users, superUsers, onFailure }: ReturnType<typeof readZooSasl>) {
  return { saslUsers: users, saslSuperUsers: superUsers, saslFailures: onFailure };
}

const hasZooKeeperData = (dataDir: string): boolean => existsSync(join(dataDir, 'version-2'));

function readDataDir(settings: ZooSettings, findings: Findings): Placed<string> | undefined {
  const property = settings.property('dataDir');
  if (property === undefined || property.value === '') {
    const place = property?.place ?? settings.filePlace;
    findings.error(place, 'dataDir is missing', 'add dataDir=/path/of/a/directory');
    return undefined;
  }
  const place = property.valuePlace;
  if (findings.hasErrorAt(place)) return undefined;
  const advice = pathAdvice(property.value);
  if (advice !== undefined) {
    findings.error(place, `dataDir is "${property.value}"`, advice);
    return undefined;
  }
  const value = resolve(property.value);
  if (hasZooKeeperData(value)) {
    const own = join(value, DATA_SUBDIRECTORY);
    const advice = existsSync(own)
      ? `this node keeps its own data in ${own}; after an import, this needs no action, unless ZooKeeper has run since`
      : `this node keeps its own data in ${own}, and starts empty unless "bellwether import" creates that directory`;
    findings.warn(place, `ZooKeeper data in ${value} is not read`, advice, 'unreadZooKeeperData');
  }
  return { value, place };
}

/** Absolute; undefined when the log is in `dataDir`. */
function readDataLogDir(settings: ZooSettings, findings: Findings): string | undefined {
  const directory = settings.text('dataLogDir');
  if (directory === undefined || directory.value === '') return undefined;
  const advice = findings.hasErrorAt(directory.place) ? undefined : pathAdvice(directory.value);
  if (advice !== undefined) {
    findings.error(directory.place, `dataLogDir is "${directory.value}"`, advice);
  }
  return resolve(directory.value);
}

const subdirectoryOf = (directory: string | undefined): string | undefined =>
  directory && join(directory, DATA_SUBDIRECTORY);

interface ZooClient {
  readonly address: string | undefined;
  /** undefined: clients use only TLS. */
  readonly port: Placed<number | undefined>;
}

/** Taken from this node's server line, or else from clientPort and clientPortAddress. */
function readClient(
  settings: ZooSettings,
  own: ZooMember | undefined,
  findings: Findings,
): ZooClient {
  const property = settings.property('clientPort');
  const port = settings.whole('clientPort', 0, PORT_MAX);
  const address = settings.text('clientPortAddress');
  if (address !== undefined && !isHost(address.value)) {
    const what = `clientPortAddress is "${address.value}"`;
    findings.error(address.place, what, 'it must be a host name or an IP address');
  }
  const ownPort = own?.config.clientPort;
  if (own !== undefined && ownPort !== undefined) {
    if (port !== undefined && port !== ownPort) {
      const what = `clientPort is ${port}, but this node's server line says ${ownPort}`;
      findings.error(property?.place ?? own.place, what, 'use the same port in both places');
    }
    const placed = { value: ownPort, place: own.place };
    return { address: own.clientAddress ?? address?.value, port: placed };
  }
  // If this node's own line is unknown, that error has already been reported.
  const isUnknown = own === undefined && settings.serverLines.length > 0;
  const isSecure = (own?.secureClient ?? settings.property('secureClientPort')) !== undefined;
  if (property === undefined && !isUnknown && !isSecure) {
    findings.error(settings.filePlace, 'clientPort is missing', 'add clientPort=2181');
  }
  const place = property?.valuePlace ?? settings.filePlace;
  return { address: address?.value, port: { value: port, place } };
}

function readPeerListen(
  settings: ZooSettings,
  own: ZooMember | undefined,
): PeerListenConfig | undefined {
  if (own === undefined) return undefined;
  const onAll = settings.switch('quorumListenOnAllIPs') === true;
  // A standalone ZooKeeper opens no peer port, so the address in its line may be unusable.
  const isAlone =
    settings.serverLines.length === 1 && settings.switch('standaloneEnabled') !== false;
  const { host, port } = own.config;
  return { address: onAll ? undefined : host, port, ...(isAlone ? { need: 'ifFree' } : {}) };
}

function checkAll(
  settings: ZooSettings,
  members: readonly ZooMember[],
  { nodeId, witness }: Pick<MembersToCheck, 'nodeId' | 'witness'>,
  client: ZooClient,
  findings: Findings,
): void {
  const placed = members.map(({ config, place }) => ({ value: config, place }));
  const ids = settings.serverLines.map(({ key, place }) => ({ value: nodeIdIn(key), place }));
  checkMembers({ ids, members: placed, nodeId, witness }, findings);
  const own = placed.find(({ value }) => value.id === nodeId?.value);
  const { value: port, place } = client.port;
  if (own === undefined || port === undefined) return;
  checkPortsDiffer({ value: port, place }, own.value.port, findings);
}

function readSession(settings: ZooSettings, tickTimeMs: number, findings: Findings): SessionConfig {
  const bound = (key: string, ticks: number): number => {
    // ZooKeeper writes -1 for "derived from tickTime".
    const value = settings.whole(key, -1, INT_MAX) ?? -1;
    return value > 0 ? value : tickTimeMs * ticks;
  };
  const session = {
    timeoutMsMin: bound('minSessionTimeout', SESSION_TICKS_MIN),
    timeoutMsMax: bound('maxSessionTimeout', SESSION_TICKS_MAX),
  };
  const property =
    settings.property('minSessionTimeout') ??
    settings.property('maxSessionTimeout') ??
    settings.property('tickTime');
  checkSession(session, property?.place ?? settings.filePlace, findings);
  return session;
}

function readWords(settings: ZooSettings, findings: Findings): readonly string[] {
  const list = settings.text('4lw.commands.whitelist');
  if (list === undefined) return FOUR_LETTER_WORDS_DEFAULT;
  const words = list.value.split(',').flatMap((word) => word.trim().toLowerCase() || []);
  for (const word of words) {
    if (word === '*' || FOUR_LETTER_WORDS.includes(word)) continue;
    const what = `unknown four-letter word "${word}"`;
    findings.warn(list.place, what, suggestion(word, FOUR_LETTER_WORDS));
  }
  // Always enabled, as in ZooKeeper, whose start and stop scripts depend on it.
  return resolveWords([...words, 'srvr']);
}

function resolveMembers(
  members: readonly ZooMember[],
  nodeId: number,
  clientPort: number | undefined,
): readonly MemberConfig[] {
  if (members.length > 0) return members.map(({ config }) => config).sort((a, b) => a.id - b.id);
  return [{ id: nodeId, role: 'voter', host: '127.0.0.1', port: 0, clientPort }];
}

/** The file name in ZooKeeper's sample logging configuration. */
const AUDIT_FILE = 'zookeeper_audit.log';

/** The audit log goes to ZOO_LOG_DIR if that is set, and otherwise to the data directory. */
function readZooAudit(settings: ZooSettings, dataDir: string): AuditConfig | undefined {
  if (settings.switch('audit.enable') !== true) return undefined;
  const directory = process.env['ZOO_LOG_DIR'] || dataDir;
  return { ...AUDIT_DEFAULT, file: join(directory, AUDIT_FILE) };
}

/** ZooKeeper has no such port, so its keys are our own. */
function readZooHealth(settings: ZooSettings, findings: Findings): ListenConfig | undefined {
  const port = settings.whole('bellwether.healthPort', 0, PORT_MAX);
  const address = settings.text('bellwether.healthAddress');
  if (address !== undefined && !isHost(address.value)) {
    const what = `bellwether.healthAddress is "${address.value}"`;
    findings.error(address.place, what, 'it must be a host name or an IP address');
  }
  if (port !== undefined) return { address: address?.value, port };
  if (address !== undefined && settings.property('bellwether.healthPort') === undefined) {
    const what = 'bellwether.healthAddress has no effect';
    findings.warn(address.place, what, 'add bellwether.healthPort');
  }
  return undefined;
}

/** ZooKeeper has no linearizable reads, so the keys are our own. */
function readZooReads(
  settings: ZooSettings,
  findings: Findings,
): Pick<ServerConfig, 'reads' | 'linearizablePort'> {
  const linearizablePort = settings.whole('bellwether.linearizablePort', 1, PORT_MAX);
  const given = settings.text('bellwether.reads');
  const reads = READ_GUARANTEES.find((known) => known === given?.value.toLowerCase());
  if (given !== undefined && reads === undefined) {
    const advice = `it must be one of ${READ_GUARANTEES.join(', ')}`;
    findings.error(given.place, `bellwether.reads is "${given.value}"`, advice);
  }
  return { reads, linearizablePort };
}
