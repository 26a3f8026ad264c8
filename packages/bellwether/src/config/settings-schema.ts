import {
  GROUP_LIMITS,
  GROUP_NAME_RULE,
  isGroupName,
  isZone,
  ZONE_RULE,
} from '@bellwether/cluster/internal';
import { z } from 'zod';
import { isHost, PORT_MAX } from '../common/addresses.ts';
import { LOG_FORMATS, LOG_LEVELS } from '../common/log/logger.ts';
import { nodeIdOf } from '../common/server-id.ts';
import { DIGEST_ALGORITHMS } from '../zookeeper/connections/digest-scheme.ts';
import { SERVER_LIMITS } from '../zookeeper/limits.ts';
import { FOUR_LETTER_WORDS } from '../zookeeper/reports/four-letter-words.ts';
import { READ_GUARANTEES } from '../zookeeper/server-config.ts';
import { BACKUP_RANGES } from './backup-settings.ts';
import { RETENTION_RANGES } from './retention.ts';
import { SCRUB_MINIMUMS } from './scrub.ts';
import {
  AUTH_SCHEMES,
  CONTAINER_CHECK_MS_MIN,
  EMPTY_VOTER_MODES,
  isAdminPath,
  METRICS_PREFIX,
  NODE_ID_MAX,
  OTHER_GROUPS_MODES,
  PREFIX_ERROR,
  REMOVE_DEAD_MS_MIN,
  REPLACE_DEAD_MS_MIN,
  SASL_FAILURE_MODES,
  SPREAD_MODES,
} from './value-rules.ts';
import { WITNESS_RULE } from './witness-settings.ts';

/** Each schema's error message completes the phrase "it must be". */
const DAY_MS = 86_400_000;
/** The protocol's maximum: 24.8 days. */
const SESSION_MS_MAX = 2 ** 31 - 1;
const PRIORITY_MAX = 1_000;
function whole(min: number, max: number, unit = '') {
  const error = `a whole number from ${min} to ${max}${unit}`;
  return z.int({ error }).min(min, { error }).max(max, { error });
}

/** A whole number, or `never`, which is `.inf` in YAML. */
function wholeOrNever(min: number, unit: string) {
  const error = `a whole number from ${min}${unit}, or never`;
  const isValid = (value: unknown): boolean =>
    value === Infinity || (Number.isSafeInteger(value) && Number(value) >= min);
  return z.custom<number>(isValid, { error });
}

function group<Shape extends z.ZodRawShape>(shape: Shape) {
  // Unknown keys keep zod's own report, which names them.
  return z.strictObject(shape, {
    error: (issue) =>
      issue.code === 'invalid_type'
        ? `a mapping with the keys ${Object.keys(shape).join(', ')}`
        : undefined,
  });
}

function oneOf<const Values extends readonly [string, ...string[]]>(values: Values) {
  return z.enum(values, { error: `one of ${values.join(', ')}` });
}

/** Accepts a table's keys and its deprecated values, and yields the value. Errors list the keys. */
function oneOfRenamed<const Value extends string>(table: Readonly<Record<string, Value>>) {
  const names = Object.keys(table);
  return z
    .enum([...names, ...Object.values(table)], { error: `one of ${names.join(', ')}` })
    .transform((name) => table[name] ?? (name as Value));
}

const HOST_ERROR = 'a host name or an IP address, without a port';
const host = z.string({ error: HOST_ERROR }).refine(isHost, { error: HOST_ERROR });

const CLUSTER_ID_ERROR = 'a name of 1 to 64 letters, digits, dots, dashes and underscores';
const DATA_DIR_ERROR = 'the path of a directory';
const WORD_ERROR = `a four-letter word (${FOUR_LETTER_WORDS.join(', ')}) or "*" for all`;
const PEERS_ERROR =
  'a list of all nodes, including this one: - { id: 1, host: 10.0.0.1, port: 2888 }';

const nodeId = whole(0, NODE_ID_MAX).transform(nodeIdOf);

const zone = z.string({ error: ZONE_RULE }).refine(isZone, { error: ZONE_RULE });

export const peerSchema = group({
  id: nodeId,
  host,
  port: whole(1, PORT_MAX),
  role: oneOf(['voter', 'learner']).optional(),
  clientPort: whole(1, PORT_MAX).optional(),
  priority: whole(0, PRIORITY_MAX).optional(),
  zone: zone.optional(),
});

const GROUPS_ERROR =
  'a list of groups with different names and ports: - { name: kafka, port: 2191 }';
const NODES_ERROR = 'a list of node ids, like [1, 2, 3]';
const areDistinct = (values: readonly unknown[]): boolean => new Set(values).size === values.length;
const namedGroupSchema = group({
  name: z.string({ error: GROUP_NAME_RULE }).refine(isGroupName, { error: GROUP_NAME_RULE }),
  port: whole(1, PORT_MAX).optional(),
  nodes: z.array(nodeId, { error: NODES_ERROR }).min(1, { error: NODES_ERROR }).optional(),
});
const groupsSchema = z
  .array(namedGroupSchema, { error: GROUPS_ERROR })
  .refine((all) => areDistinct(all.flatMap(({ name, port }) => [name, ...(port ? [port] : [])])), {
    error: GROUPS_ERROR,
  });

const NAME_ERROR = 'a DNS name without a port, such as _zookeeper._tcp.example.com';
const discoverySchema = group({
  name: z.string({ error: NAME_ERROR }).regex(/^[\w-]+(\.[\w-]+)*\.?$/, { error: NAME_ERROR }),
  initialMembers: whole(1, 15).optional(),
  /** Deprecated: the released name of `initialMembers`. */
  founders: whole(1, 15).optional(),
  peerPort: whole(1, PORT_MAX).optional(),
  emptyVoter: oneOfRenamed(EMPTY_VOTER_MODES).optional(),
});

const SCHEMES_ERROR = `a list of ${AUTH_SCHEMES.join(', ')}`;

export const clientSchema = group({
  address: host.optional(),
  port: whole(0, PORT_MAX).optional(),
  linearizablePort: whole(1, PORT_MAX).optional(),
  readOnly: z.boolean({ error: 'true or false' }).optional(),
  reconfig: z.boolean({ error: 'true or false' }).optional(),
  spread: oneOfRenamed(SPREAD_MODES).optional(),
  requiredSchemes: z.array(oneOf(AUTH_SCHEMES), { error: SCHEMES_ERROR }).optional(),
});

const PATH_ERROR = 'a path like /commands';
const CHANGES_ERROR = '"local", "anywhere" or "nowhere"';
const origin = z.enum(['local', 'anywhere', 'nowhere'], { error: CHANGES_ERROR });
const adminSchema = group({
  address: host.optional(),
  port: whole(0, PORT_MAX),
  path: z.string({ error: PATH_ERROR }).refine(isAdminPath, { error: PATH_ERROR }).optional(),
  changes: origin.optional(),
  snapshot: origin.optional(),
  restore: origin.optional(),
  edits: z.boolean({ error: 'true or false' }).optional(),
  names: z.array(host, { error: 'a list of host names' }).optional(),
});

const FILE_ERROR = 'the path of a file';
const file = z.string({ error: FILE_ERROR }).min(1, { error: FILE_ERROR });
const PASSWORD_ERROR = 'a string; quote it if it has only digits';
const SUBJECT_ERROR = 'the subject of a certificate, for instance CN=admin,O=Example';

const healthSchema = group({
  address: host.optional(),
  port: whole(0, PORT_MAX),
});

const metricsSchema = group({
  address: host.optional(),
  port: whole(0, PORT_MAX).optional(),
  prefix: z
    .string({ error: PREFIX_ERROR })
    .regex(METRICS_PREFIX, { error: PREFIX_ERROR })
    .optional(),
  process: z.boolean({ error: 'true or false' }).optional(),
  groupsMax: whole(0, GROUP_LIMITS.groupsMax).optional(),
  otherGroups: oneOf(OTHER_GROUPS_MODES).optional(),
});

/** The TLS files, and the ports that use them. */
export const tlsSchema = group({
  key: file,
  certificate: file.optional(),
  ca: file.optional(),
  password: z.string({ error: PASSWORD_ERROR }).optional(),
  passwordFile: file.optional(),
  revocationLists: z.array(file, { error: 'a list of files' }).optional(),
  clients: group({
    port: whole(0, PORT_MAX).optional(),
    address: host.optional(),
    certificates: oneOf(['need', 'want', 'none']).optional(),
    plainPort: oneOf(['plain', 'both']).optional(),
  }).optional(),
  peers: oneOf(['required', 'preferred', 'accepted', 'off']).optional(),
  admin: oneOf(['required', 'accepted', 'off']).optional(),
  checkNames: z.boolean({ error: 'true or false' }).optional(),
  peerNames: z
    .array(z.string({ error: 'a name, such as "db*.example"' }), { error: 'a list of names' })
    .optional(),
  ciphers: z.string({ error: 'OpenSSL cipher names, separated by colons' }).optional(),
  superSubject: z.string({ error: SUBJECT_ERROR }).regex(/=/, { error: SUBJECT_ERROR }).optional(),
});

const auditSchema = group({
  file,
  format: oneOf(['text', 'json']).optional(),
  fileBytesMax: whole(10_000, 2 ** 40, ' (bytes)').optional(),
  filesKept: whole(1, 1_000).optional(),
  events: z
    .array(oneOf(['logins', 'sessions', 'admin']), { error: 'a list of logins, sessions, admin' })
    .optional(),
});

export const sessionSchema = group({
  timeoutMsMin: whole(1, SESSION_MS_MAX, ' (milliseconds)').optional(),
  timeoutMsMax: whole(1, SESSION_MS_MAX, ' (milliseconds)').optional(),
});

export const timingSchema = group({
  tickMs: whole(1, 1_000, ' (milliseconds)').optional(),
  heartbeatTicks: whole(1, 10_000).optional(),
  electionTicksMin: whole(2, 100_000).optional(),
  electionTicksSpread: whole(1, 100_000).optional(),
  silenceMsMin: whole(1, DAY_MS, ' (milliseconds)').optional(),
  silenceMsMax: whole(1, DAY_MS, ' (milliseconds)').optional(),
});

const SUPER_USER_ERROR = 'a user and the hash of user:password, for instance root:D/InIHSb7yE...';
export const digestSchema = group({
  enabled: z.boolean({ error: 'true or false' }).optional(),
  algorithm: oneOf(DIGEST_ALGORITHMS).optional(),
  superUser: z.string({ error: SUPER_USER_ERROR }).optional(),
  superPasswordFile: file.optional(),
});

const USERS_ERROR = 'names with their passwords, for instance { ann: secret }';
const saslSchema = group({
  superUsers: z.array(z.string(), { error: 'a list of user names' }).optional(),
  failures: oneOfRenamed(SASL_FAILURE_MODES).optional(),
  users: z.record(
    z.string().regex(/^[^"\\\s]{1,255}$/),
    z.string({ error: USERS_ERROR }).min(1, { error: USERS_ERROR }),
    { error: USERS_ERROR },
  ),
});

const limitsSchema = group({
  connectionsPerAddressMax: whole(0, 1_000_000).optional(),
  connectionsMax: whole(1, 1_000_000).optional(),
  frameBytesMax: whole(1_024, SERVER_LIMITS.frameBytesMaxMax, ' (bytes)').optional(),
  outstandingMax: whole(SERVER_LIMITS.outstandingPerConnectionMax + 1, 10_000_000).optional(),
  watchesPerSessionMax: whole(0, 1_000_000_000).optional(),
  memoryQuotaBytes: whole(0, Number.MAX_SAFE_INTEGER, ' (bytes)').optional(),
  quotas: oneOf(['enforced', 'reported']).optional(),
  containerCheckMs: whole(CONTAINER_CHECK_MS_MIN, DAY_MS, ' (milliseconds)').optional(),
  containerNeverUsedMsMax: whole(0, 365 * DAY_MS, ' (milliseconds)').optional(),
});

const retentionSchema = group({
  snapshotAfterBytes: whole(...RETENTION_RANGES.snapshotAfterBytes, ' (bytes)').optional(),
  entriesKept: whole(...RETENTION_RANGES.entriesKept).optional(),
  segmentBytes: whole(...RETENTION_RANGES.segmentBytes, ' (bytes)').optional(),
});

const scrubSchema = group({
  intervalMs: wholeOrNever(SCRUB_MINIMUMS.intervalMs, ' (milliseconds)').optional(),
  bytesPerSecond: whole(SCRUB_MINIMUMS.bytesPerSecond, Number.MAX_SAFE_INTEGER).optional(),
});

const historySchema = group({
  ageMsMax: whole(...BACKUP_RANGES.ageMsMax, ' (milliseconds)').optional(),
  bytesMax: whole(...BACKUP_RANGES.bytesMax, ' (bytes)').optional(),
});

const backupsSchema = group({
  directory: z.string({ error: DATA_DIR_ERROR }).min(1, { error: DATA_DIR_ERROR }),
  everyMs: whole(...BACKUP_RANGES.everyMs, ' (milliseconds)').optional(),
  keep: whole(...BACKUP_RANGES.keep).optional(),
});

const logSchema = group({
  level: oneOf(LOG_LEVELS).optional(),
  format: oneOf(LOG_FORMATS).optional(),
});

export const settingsSchema = group({
  clusterId: z
    .string({ error: CLUSTER_ID_ERROR })
    .regex(/^[A-Za-z0-9._-]{1,64}$/, { error: CLUSTER_ID_ERROR })
    .optional(),
  nodeId,
  dataDir: z.string({ error: DATA_DIR_ERROR }).min(1, { error: DATA_DIR_ERROR }),
  dataLogDir: z.string({ error: DATA_DIR_ERROR }).min(1, { error: DATA_DIR_ERROR }).optional(),
  client: clientSchema.optional(),
  reads: oneOf(READ_GUARANTEES).optional(),
  groups: groupsSchema.optional(),
  placement: oneOf(['spread', 'manual']).optional(),
  admin: adminSchema.optional(),
  audit: auditSchema.optional(),
  health: healthSchema.optional(),
  metrics: metricsSchema.optional(),
  secretFile: file.optional(),
  allowPlaintext: z
    .union([z.boolean(), z.literal('migrating')], { error: 'true, false or migrating' })
    .optional(),
  tls: tlsSchema.optional(),
  digest: digestSchema.optional(),
  sasl: saslSchema.optional(),
  peerListenAddress: host.optional(),
  removeDeadAfterMs: wholeOrNever(REMOVE_DEAD_MS_MIN, ' (milliseconds)').optional(),
  replaceDeadAfterMs: wholeOrNever(REPLACE_DEAD_MS_MIN, ' (milliseconds)').optional(),
  zone: zone.optional(),
  witness: z.string({ error: WITNESS_RULE }).optional(),
  selfRepair: z.boolean({ error: 'true or false' }).optional(),
  scrub: scrubSchema.optional(),
  join: z.boolean({ error: 'true or false' }).optional(),
  peers: z.array(peerSchema, { error: PEERS_ERROR }).min(1, { error: PEERS_ERROR }).optional(),
  discovery: discoverySchema.optional(),
  session: sessionSchema.optional(),
  limits: limitsSchema.optional(),
  timing: timingSchema.optional(),
  retention: retentionSchema.optional(),
  history: historySchema.optional(),
  backups: backupsSchema.optional(),
  fourLetterWords: z
    .array(
      z
        .string({ error: WORD_ERROR })
        .refine((word) => word === '*' || FOUR_LETTER_WORDS.includes(word), {
          error: WORD_ERROR,
        }),
      { error: 'a list of four-letter words, for instance [srvr, ruok]' },
    )
    .optional(),
  log: logSchema.optional(),
});

/** The YAML settings before defaults are applied. */
export type Settings = z.infer<typeof settingsSchema>;
export type PeerSettings = z.infer<typeof peerSchema>;
