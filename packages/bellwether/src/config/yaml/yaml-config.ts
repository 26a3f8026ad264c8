import { dirname, resolve } from 'node:path';
import { withDefaults } from '@bellwether/basics';
import { completeTiming } from '@bellwether/cluster/internal';
import type { z } from 'zod';
import { ADMIN_PATH_DEFAULT, CLIENT_PORT_DEFAULT } from '../../common/addresses.ts';
import type { AdminConfig, MemberConfig, MetricsConfig } from '../../node/node-config.ts';
import type { AuditConfig, ServerConfig } from '../../zookeeper/server-config.ts';
import { resolveBackups } from '../backup-settings.ts';
import {
  checkMembers,
  checkPortsDiffer,
  checkReservedId,
  checkSession,
  checkTiming,
  type Placed,
} from '../checks.ts';
import { completeConfig } from '../complete-config.ts';
import {
  ADMIN_ADDRESS_DEFAULT,
  AUDIT_DEFAULT,
  DIGEST_DEFAULT,
  FOUR_LETTER_WORDS_DEFAULT,
  METRICS_DEFAULT,
  SESSION_DEFAULT,
} from '../defaults.ts';
import { checkSuperUser } from '../digest-settings.ts';
import type { Findings } from '../findings.ts';
import { resolveWords, withReadOnlyWord } from '../four-letter-words.ts';
import {
  clientSchema,
  digestSchema,
  peerSchema,
  type PeerSettings,
  sessionSchema,
  type Settings,
  settingsSchema,
  timingSchema,
} from '../settings-schema.ts';
import { pathAdvice } from '../common-errors.ts';
import { readWitness } from '../witness-settings.ts';
import { checkDiscovery, resolveDiscovery, withIdOfHost } from './yaml-discovery.ts';
import { YamlDocument } from './yaml-document.ts';
import { reportIssue, reportTemplates } from './yaml-issues.ts';
import { withSuperPassword } from './yaml-super-password.ts';
import { checkTls, resolveSecurity } from './yaml-tls.ts';
import { coerce } from './yaml-values.ts';

/**
 * Parses a YAML configuration.
 *
 * @param file for messages, and to resolve relative paths against its directory
 * @returns undefined if `findings` has errors
 */
export function readYamlConfig(
  text: string,
  file: string,
  findings: Findings,
): ServerConfig | undefined {
  const document = new YamlDocument(text, file, findings);
  if (document.value === undefined) return undefined;
  const meant = coerce(document.value ?? {}, settingsSchema, (path) => document.sourceOf(path));
  const value = isRecord(meant) ? withIdOfHost(document, meant, findings) : meant;
  const parsed = settingsSchema.safeParse(value);
  reportTemplates(document, findings);
  for (const issue of parsed.error?.issues ?? []) reportIssue(issue, document, findings);
  const root = isRecord(value) ? value : {};
  const written = wellFormed(settingsSchema.shape.witness, root['witness']) ?? '';
  const placed = { value: written, place: document.placeOf(['witness']) };
  const witness = readWitness('witness', placed, file, findings);
  checkRules(document, root, witness, findings);
  if (!parsed.success) return undefined;
  const settings = withSuperPassword(parsed.data, document, findings);
  return findings.hasErrors ? undefined : { ...resolveSettings(settings, file), witness };
}

/**
 * Checks the rules across values. Each rule runs on the parts that are valid in themselves, so that
 * one error does not hide others.
 */
function checkRules(
  document: YamlDocument,
  root: Readonly<Record<string, unknown>>,
  witness: ServerConfig['witness'],
  findings: Findings,
): void {
  const client = wellFormed(clientSchema, root['client'] ?? {});
  const nodeId = wellFormed(settingsSchema.shape.nodeId, root['nodeId']);
  const members = wellFormedPeers(document, root);
  const placedId =
    nodeId === undefined ? undefined : { value: nodeId, place: document.placeOf(['nodeId']) };
  checkReservedId(root['nodeId'], document.placeOf(['nodeId']), findings);
  checkMembers(
    { ids: wellFormedIds(document, root), members, nodeId: placedId, witness },
    findings,
  );

  const own = members.find((member) => member.value.id === nodeId)?.value;
  if (client && own) {
    const port = { value: client.port ?? CLIENT_PORT_DEFAULT, place: clientPlace(document) };
    checkPortsDiffer(port, own.port, findings);
    const tls = wellFormed(settingsSchema.shape.tls, root['tls']);
    const isOnlyTls = client.port === undefined && own.clientPort === tls?.clients?.port;
    if (!isOnlyTls) checkOwnClientPort(port, own, findings);
  }
  const session = wellFormed(sessionSchema, root['session'] ?? {});
  if (session) {
    checkSession(withDefaults(SESSION_DEFAULT, session), document.placeOf(['session']), findings);
  }
  const timing = wellFormed(timingSchema, root['timing'] ?? {});
  if (timing) {
    checkTiming(completeTiming(timing), document.placeOf(['timing']), findings);
  }
  const digest = wellFormed(digestSchema, root['digest'] ?? {});
  if (digest) {
    const place = document.placeOf(['digest', 'superUser']);
    checkSuperUser(withDefaults(DIGEST_DEFAULT, digest), place, findings);
  }
  for (const key of ['dataDir', 'dataLogDir']) checkDirectory(document, [key], root[key], findings);
  const backups = wellFormed(settingsSchema.shape.backups, root['backups']);
  checkDirectory(document, ['backups', 'directory'], backups?.directory, findings);
  checkTls(document, root, findings);
  if (root['discovery'] !== undefined) return checkDiscovery(document, root, findings);
  checkPeerListen(document, root, findings);
  checkJoin(document, root, findings);
}

function clientPlace(document: YamlDocument) {
  return document.placeOf(['client', 'port']);
}

function wellFormedIds(
  document: YamlDocument,
  root: Readonly<Record<string, unknown>>,
): Placed<number>[] {
  const peers: unknown[] = Array.isArray(root['peers']) ? root['peers'] : [];
  const ids: Placed<number>[] = [];
  for (const [position, peer] of peers.entries()) {
    const id = isRecord(peer) ? wellFormed(peerSchema.shape.id, peer['id']) : undefined;
    if (id === undefined) continue;
    ids.push({ value: id, place: document.placeOf(['peers', position, 'id']) });
  }
  return ids;
}

function wellFormedPeers(
  document: YamlDocument,
  root: Readonly<Record<string, unknown>>,
): Placed<MemberConfig>[] {
  const peers: unknown[] = Array.isArray(root['peers']) ? root['peers'] : [];
  const members: Placed<MemberConfig>[] = [];
  for (const [position, peer] of peers.entries()) {
    const settings = wellFormed(peerSchema, peer);
    if (!settings) continue;
    members.push({ value: memberOf(settings), place: document.placeOf(['peers', position]) });
  }
  return members;
}

function checkOwnClientPort(port: Placed<number>, own: MemberConfig, findings: Findings): void {
  if (own.clientPort === undefined || own.clientPort === port.value) return;
  const what = `client.port is ${port.value}, but peers say ${own.clientPort} for this node`;
  findings.error(port.place, what, 'use the same port in both places');
}

function checkDirectory(
  document: YamlDocument,
  path: readonly string[],
  directory: unknown,
  findings: Findings,
): void {
  const advice = typeof directory === 'string' ? pathAdvice(directory) : undefined;
  if (advice === undefined) return;
  findings.error(
    document.placeOf(path),
    `${path.join('.')} is ${JSON.stringify(directory)}`,
    advice,
  );
}

function checkPeerListen(
  document: YamlDocument,
  root: Readonly<Record<string, unknown>>,
  findings: Findings,
): void {
  const hasPeers = (root['peers'] ?? root['discovery']) !== undefined;
  if (root['peerListenAddress'] === undefined || hasPeers) return;
  const place = document.placeOfKey(['peerListenAddress']);
  findings.warn(place, 'peerListenAddress has no effect', 'there are no peers');
}

function checkJoin(
  document: YamlDocument,
  root: Readonly<Record<string, unknown>>,
  findings: Findings,
): void {
  if (root['join'] !== true || root['peers'] !== undefined) return;
  const advice = 'list the members under peers, including this node';
  findings.error(document.placeOfKey(['join']), 'there are no peers to join', advice);
}

function resolveSettings(settings: Settings, file: string): ServerConfig {
  const members = resolveMembers(settings);
  const own = members.find((member) => member.id === settings.nodeId);
  const discovery = resolveDiscovery(settings);
  const peerPort = discovery?.peerPort ?? own?.port ?? 0;
  const address = settings.peerListenAddress ?? (discovery ? undefined : own?.host);
  const readOnly = settings.client?.readOnly === true ? 'served' : 'refused';
  const words = resolveWords(settings.fourLetterWords ?? FOUR_LETTER_WORDS_DEFAULT);
  return completeConfig({
    clusterId: settings.clusterId,
    nodeId: settings.nodeId,
    dataDir: resolve(dirname(file), settings.dataDir),
    dataLogDir: settings.dataLogDir && resolve(dirname(file), settings.dataLogDir),
    client: { address: settings.client?.address, port: settings.client?.port },
    peerListen: (settings.peers ?? discovery) ? { address, port: peerPort } : undefined,
    members,
    discovery,
    start: settings.join === true ? 'joins' : 'founds',
    removeDeadAfterMs: settings.removeDeadAfterMs,
    replaceDeadAfterMs: settings.replaceDeadAfterMs,
    retention: settings.retention,
    history: settings.history,
    backups: settings.backups && resolveBackups(settings.backups, dirname(file)),
    selfRepair: settings.selfRepair,
    scrub: settings.scrub,
    zone: settings.zone,
    reconfig: settings.client?.reconfig === true ? 'allowed' : 'refused',
    readOnly,
    reads: settings.reads,
    groups: settings.groups,
    placement: settings.placement,
    linearizablePort: settings.client?.linearizablePort,
    spread: settings.client?.spread,
    digest: settings.digest,
    requiredSchemes: settings.client?.requiredSchemes,
    saslUsers: new Map(Object.entries(settings.sasl?.users ?? {})),
    saslSuperUsers: settings.sasl?.superUsers,
    saslFailures: settings.sasl?.failures,
    admin: resolveAdmin(settings),
    audit: resolveAudit(settings, file),
    health: settings.health && { address: settings.health.address, port: settings.health.port },
    metrics: resolveMetrics(settings),
    security: resolveSecurity(settings, file),
    secretFile: settings.secretFile && resolve(dirname(file), settings.secretFile),
    allowPlaintext: settings.allowPlaintext,
    session: settings.session,
    limits: settings.limits,
    timing: settings.timing,
    fourLetterWords: withReadOnlyWord(words, readOnly),
    log: settings.log,
  });
}

/** Off unless configured, because its reports need no login. */
function resolveAdmin({ admin }: Settings): AdminConfig | undefined {
  if (admin === undefined) return undefined;
  const { address, port, path, changes, snapshot, restore, edits, names } = admin;
  return {
    address: address ?? ADMIN_ADDRESS_DEFAULT,
    port,
    commandPath: path ?? ADMIN_PATH_DEFAULT,
    changes: changes ?? 'local',
    ...(snapshot !== undefined && { snapshot }),
    ...(restore !== undefined && { restore }),
    ...(edits === true && { edits: 'allowed' }),
    ...(names !== undefined && { names }),
  };
}

function resolveMetrics({ metrics }: Settings): MetricsConfig | undefined {
  if (metrics === undefined) return undefined;
  const { process = true, ...given } = metrics;
  return withDefaults(METRICS_DEFAULT, { ...given, process: process ? 'included' : 'excluded' });
}

function resolveAudit({ audit }: Settings, file: string): AuditConfig | undefined {
  if (audit === undefined) return undefined;
  const { file: path, ...given } = audit;
  return { ...withDefaults(AUDIT_DEFAULT, given), file: resolve(dirname(file), path) };
}

function resolveMembers(settings: Settings): readonly MemberConfig[] {
  if (settings.peers) return settings.peers.map(memberOf).sort((a, b) => a.id - b.id);
  const clientPort = settings.client?.port ?? CLIENT_PORT_DEFAULT;
  return [{ id: settings.nodeId, role: 'voter', host: '127.0.0.1', port: 0, clientPort }];
}

function memberOf(peer: PeerSettings): MemberConfig {
  const { id, host, port, clientPort, priority, zone } = peer;
  return { id, role: peer.role ?? 'voter', host, port, clientPort, priority, zone };
}

function wellFormed<T>(schema: z.ZodType<T>, value: unknown): T | undefined {
  const parsed = schema.safeParse(value);
  return parsed.success ? parsed.data : undefined;
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
