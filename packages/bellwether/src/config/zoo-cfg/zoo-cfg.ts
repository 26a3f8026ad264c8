import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { suggestion } from '@bellwether/basics';
import { isHost, PORT_MAX } from '../../common/addresses.ts';
import type { MemberConfig, PeerListenConfig } from '../../node/node-config.ts';
import { FOUR_LETTER_WORDS } from '../../zookeeper/reports/four-letter-words.ts';
import type { ServerConfig, SessionConfig } from '../../zookeeper/server-config.ts';
import { readZooBackups } from '../backup-settings.ts';
import { checkMembers, checkPortsDiffer, checkSession, type Placed } from '../checks.ts';
import { completeConfig } from '../complete-config.ts';
import { FOUR_LETTER_WORDS_DEFAULT } from '../defaults.ts';
import { readZooDigest } from '../digest-settings.ts';
import type { Findings } from '../findings.ts';
import { resolveWords, withReadOnlyWord } from '../four-letter-words.ts';
import { readProperties } from '../properties.ts';
import { readZooRetention } from '../retention.ts';
import { readZooScrub } from '../scrub.ts';
import { pathSlip } from '../slips.ts';
import { SPREAD_MODES } from '../value-rules.ts';
import { readZooZone } from '../zone-settings.ts';
import { readZooAudit } from './zoo-audit.ts';
import { addDynamicConfig } from './zoo-dynamic.ts';
import { readZooGroups } from './zoo-groups.ts';
import { readZooHealth } from './zoo-health.ts';
import { readJavaProperties, settingsAmong } from './zoo-java.ts';
import { reportZooKeys, reportZooSlip } from './zoo-keys.ts';
import { readZooAdmin, readZooLimits, readZooReadOnly } from './zoo-limits.ts';
import { nodeIdIn, readZooMembers, type ZooMember } from './zoo-members.ts';
import { readZooMetrics } from './zoo-metrics.ts';
import { readNodeId } from './zoo-my-id.ts';
import { readZooReads } from './zoo-reads.ts';
import { readRequiredSchemes } from './zoo-required-schemes.ts';
import { readZooSasl } from './zoo-sasl.ts';
import { refuseMissingProtection } from './zoo-security.ts';
import { ZooSettings } from './zoo-settings.ts';
import { readZooTiming } from './zoo-timing.ts';
import { readZooSecurity } from './zoo-tls.ts';

/** ZooKeeper's, in ms. */
const TICK_TIME_DEFAULT = 3_000;
const SESSION_TICKS_MIN = 2;
const SESSION_TICKS_MAX = 20;
const INT_MAX = 2 ** 31 - 1;
/** Data of a ZooKeeper server lies in `version-2` beside it and is left alone. */
const DATA_SUBDIRECTORY = 'bellwether';

/**
 * Reads an existing ZooKeeper configuration (`zoo.cfg`) and the `myid` file it points to. Every key
 * has a say in `findings` unless it means the same here.
 *
 * @returns undefined when `findings` has errors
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
  for (const property of all) reportZooSlip(property, findings);
  reportZooKeys(all, findings);
  const dataDir = readDataDir(settings, findings);
  const dataLogDir = readDataLogDir(settings, findings);
  const members = readZooGroups(settings, readZooMembers(settings, findings), findings);
  const nodeId = readNodeId(dataDir, members, settings, findings);
  const own = members.find((member) => member.config.id === nodeId?.value);
  const client = readClient(settings, own, findings);
  checkAll(settings, members, nodeId, client, findings);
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
  const ownKeys = readOwnKeys(settings, findings);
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
    // ZooKeeper's servers that are to join list the members, and themselves: they can't win an election.
    start: 'founds',
    firstElection:
      settings.choice('bellwether.firstElection', ['majority', 'all']) ??
      (hasZooKeeperData(dataDir.value) ? 'all' : undefined),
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
  return {
    ...zone,
    spread: settings.choice('bellwether.spread', SPREAD_MODES),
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
  const slip = pathSlip(property.value);
  if (slip !== undefined) {
    findings.error(place, `dataDir is "${property.value}"`, slip);
    return undefined;
  }
  const value = resolve(property.value);
  if (hasZooKeeperData(value)) {
    const own = join(value, DATA_SUBDIRECTORY);
    const empty = ', and begins without znodes unless "bellwether import" has made that directory';
    const advice = `this node keeps its own data in ${own}${existsSync(own) ? '' : empty}`;
    findings.warn(place, `data of a ZooKeeper server in ${value} is not read`, advice);
  }
  return { value, place };
}

/** Absolute; undefined when the log is in `dataDir`. */
function readDataLogDir(settings: ZooSettings, findings: Findings): string | undefined {
  const directory = settings.text('dataLogDir');
  if (directory === undefined || directory.value === '') return undefined;
  const slip = findings.hasErrorAt(directory.place) ? undefined : pathSlip(directory.value);
  if (slip !== undefined) {
    findings.error(directory.place, `dataLogDir is "${directory.value}"`, slip);
  }
  return resolve(directory.value);
}

const subdirectoryOf = (directory: string | undefined): string | undefined =>
  directory && join(directory, DATA_SUBDIRECTORY);

interface ZooClient {
  readonly address: string | undefined;
  /** undefined: clients come by TLS alone. */
  readonly port: Placed<number | undefined>;
}

/** From the own server line, or else from clientPort and clientPortAddress. */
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
      findings.error(property?.place ?? own.place, what, 'write the same port in both places');
    }
    const placed = { value: ownPort, place: own.place };
    return { address: own.clientAddress ?? address?.value, port: placed };
  }
  // A node that doesn't know which line is its own has been told so already.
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
  // ZooKeeper has a server that is alone listen for no peers, so its address may be anybody's.
  const isAlone =
    settings.serverLines.length === 1 && settings.switch('standaloneEnabled') !== false;
  const { host, port } = own.config;
  return { address: onAll ? undefined : host, port, ...(isAlone ? { need: 'ifFree' } : {}) };
}

function checkAll(
  settings: ZooSettings,
  members: readonly ZooMember[],
  nodeId: Placed<number> | undefined,
  client: ZooClient,
  findings: Findings,
): void {
  const placed = members.map(({ config, place }) => ({ value: config, place }));
  const ids = settings.serverLines.map(({ key, place }) => ({ value: nodeIdIn(key), place }));
  checkMembers({ ids, members: placed, nodeId }, findings);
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
    const what = `there is no four-letter word "${word}"`;
    findings.warn(list.place, what, suggestion(word, FOUR_LETTER_WORDS));
  }
  // Always answered, as in ZooKeeper: scripts that start and stop it depend on that.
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
